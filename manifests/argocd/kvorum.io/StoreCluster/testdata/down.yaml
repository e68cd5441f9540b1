apiVersion: kvorum.io/v1alpha1
kind: StoreCluster
metadata: {name: demo, generation: 1}
spec: {version: 0.1.0}
status:
  observedGeneration: 1
  verdict: Down
  conditions:
    - {type: Ready, status: "False", reason: NoQuorum, message: the cluster has no quorum}
