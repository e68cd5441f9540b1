apiVersion: kvorum.io/v1alpha1
kind: StoreCluster
metadata: {name: demo, generation: 1}
spec: {version: 0.1.0, replicas: 0}
status:
  observedGeneration: 1
  verdict: Hibernated
  conditions:
    - {type: Ready, status: "False", reason: Hibernated, message: spec.replicas is 0}
