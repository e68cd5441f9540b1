tests:
  - inputPath: testdata/new.yaml
    healthStatus: {status: Progressing, message: the operator has not seen this spec yet}
  - inputPath: testdata/waiting.yaml
    healthStatus: {status: Progressing, message: StoreCluster demo has not formed yet}
  - inputPath: testdata/failed.yaml
    healthStatus: {status: Degraded, message: check Secret s3}
  - inputPath: testdata/saved.yaml
    healthStatus: {status: Healthy, message: revision 7 is saved}
  - inputPath: testdata/paused.yaml
    healthStatus: {status: Suspended, message: spec.paused is true}
