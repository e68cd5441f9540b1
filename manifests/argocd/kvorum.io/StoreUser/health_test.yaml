tests:
  - inputPath: testdata/edited.yaml
    healthStatus: {status: Progressing, message: the operator has not seen this spec yet}
  - inputPath: testdata/stalled.yaml
    healthStatus: {status: Degraded, message: Secret login does not exist}
  - inputPath: testdata/ready.yaml
    healthStatus: {status: Healthy, message: Secret demo-credentials has the credentials}
