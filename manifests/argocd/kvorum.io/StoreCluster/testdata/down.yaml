apiVersion: kvorum.io/v1beta1
kind: StoreCluster
metadata: {name: demo, generation: 1}
spec: {}
status:
  observedGeneration: 1
  health: Unavailable
  conditions:
    - {type: Ready, status: "False", reason: NoQuorum, message: the cluster has no quorum}
