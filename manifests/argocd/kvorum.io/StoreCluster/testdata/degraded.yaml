apiVersion: kvorum.io/v1beta1
kind: StoreCluster
metadata: {name: demo, generation: 1}
spec: {}
status:
  observedGeneration: 1
  health: Degraded
  conditions:
    - {type: Ready, status: "False", reason: Progressing, message: demo-3 is unhealthy}
