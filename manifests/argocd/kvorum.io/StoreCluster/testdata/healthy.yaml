apiVersion: kvorum.io/v1alpha1
kind: StoreCluster
metadata: {name: demo, generation: 1}
spec: {version: 0.1.0}
status:
  observedGeneration: 1
  verdict: Healthy
  conditions:
    - {type: Ready, status: "True", reason: AsDesired, message: 3 of 3 members are healthy}
