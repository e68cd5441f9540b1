apiVersion: kvorum.io/v1alpha1
kind: StoreCluster
metadata: {name: demo, generation: 1}
spec: {version: 0.1.0}
status:
  observedGeneration: 1
  verdict: Degraded
  conditions:
    - {type: Ready, status: "False", reason: MemberDown, message: demo-3 is unhealthy}
