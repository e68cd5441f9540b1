apiVersion: kvorum.io/v1beta1
kind: StoreCluster
metadata: {name: demo, generation: 2}
spec: {}
status:
  observedGeneration: 1
  health: Healthy
  conditions:
    - {type: Ready, status: "True", reason: AsExpected, message: 3 of 3 members are healthy}
