apiVersion: kvorum.io/v1alpha1
kind: StoreBackupSchedule
metadata: {name: demo, generation: 1}
status:
  conditions:
    - {type: Ready, status: "False", observedGeneration: 1, reason: ClusterForming, message: StoreCluster demo has not formed yet}
    - {type: Stalled, status: "False", observedGeneration: 1, reason: ClusterForming, message: StoreCluster demo has not formed yet}
