tests:
  - inputPath: testdata/new.yaml
    healthStatus: {status: Progressing, message: the operator has not seen this spec yet}
  - inputPath: testdata/edited.yaml
    healthStatus: {status: Progressing, message: the operator has not seen this spec yet}
  - inputPath: testdata/forming.yaml
    healthStatus: {status: Progressing, message: "creating the cluster: waiting for the first member, demo-1, to start"}
  - inputPath: testdata/healthy.yaml
    healthStatus: {status: Healthy, message: 3 of 3 members are healthy}
  - inputPath: testdata/degraded.yaml
    healthStatus: {status: Degraded, message: demo-3 is unhealthy}
  - inputPath: testdata/waiting.yaml
    healthStatus: {status: Progressing, message: the Pod of demo-3 cannot be scheduled}
  - inputPath: testdata/down.yaml
    healthStatus: {status: Degraded, message: the cluster has no quorum}
  - inputPath: testdata/stalled.yaml
    healthStatus: {status: Degraded, message: Secret store-tls does not exist}
  - inputPath: testdata/paused.yaml
    healthStatus: {status: Suspended, message: spec.paused is true}
  - inputPath: testdata/hibernated.yaml
    healthStatus: {status: Suspended, message: spec.replicas is 0}
