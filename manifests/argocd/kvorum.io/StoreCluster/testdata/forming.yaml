apiVersion: kvorum.io/v1alpha1
kind: StoreCluster
metadata: {name: demo, generation: 1}
spec: {version: 0.1.0}
status:
  observedGeneration: 1
  verdict: Working
  conditions:
    - {type: Ready, status: "False", reason: Forming, message: demo-1 is starting and will bootstrap the cluster}
