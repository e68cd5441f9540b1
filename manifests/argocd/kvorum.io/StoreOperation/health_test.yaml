tests:
  - inputPath: testdata/new.yaml
    healthStatus: {status: Progressing, message: the operator has not seen this spec yet}
  - inputPath: testdata/running.yaml
    healthStatus: {status: Progressing, message: demo-2 is being replaced}
  - inputPath: testdata/failed.yaml
    healthStatus: {status: Degraded, message: demo-9 is not a member}
  - inputPath: testdata/succeeded.yaml
    healthStatus: {status: Healthy, message: demo-2 is the leader}
