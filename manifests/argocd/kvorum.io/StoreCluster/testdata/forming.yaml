apiVersion: kvorum.io/v1beta1
kind: StoreCluster
metadata: {name: demo, generation: 1}
spec: {}
status:
  observedGeneration: 1
  health: Progressing
  conditions:
    - {type: Ready, status: "False", reason: Forming, message: demo-1 is starting and will bootstrap the cluster}
