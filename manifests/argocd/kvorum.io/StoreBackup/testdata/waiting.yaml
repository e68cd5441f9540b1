apiVersion: kvorum.io/v1beta1
kind: StoreBackup
metadata: {name: demo, generation: 1}
status:
  conditions:
    - {type: Ready, status: "False", observedGeneration: 1, reason: Forming, message: StoreCluster demo has not formed yet}
    - {type: Stalled, status: "False", observedGeneration: 1, reason: Forming, message: StoreCluster demo has not formed yet}
