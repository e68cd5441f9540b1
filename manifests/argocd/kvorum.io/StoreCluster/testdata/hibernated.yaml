apiVersion: kvorum.io/v1beta1
kind: StoreCluster
metadata: {name: demo, generation: 1}
spec: {replicas: 0}
status:
  observedGeneration: 1
  health: Hibernated
  conditions:
    - {type: Ready, status: "True", reason: Hibernated, message: spec.replicas is 0}
