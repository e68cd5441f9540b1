apiVersion: kvorum.io/v1beta1
kind: StoreCluster
metadata: {name: demo, generation: 1}
spec: {}
status:
  observedGeneration: 1
  health: Progressing
  conditions:
    - {type: Ready, status: "False", reason: Forming, message: "creating the cluster: waiting for the first member, demo-1, to start"}
