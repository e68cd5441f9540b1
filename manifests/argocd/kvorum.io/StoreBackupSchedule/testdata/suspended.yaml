apiVersion: kvorum.io/v1alpha1
kind: StoreBackupSchedule
metadata: {name: demo, generation: 1}
status:
  conditions:
    - {type: Ready, status: "True", observedGeneration: 1, reason: Suspended, message: spec.suspend is true}
    - {type: Stalled, status: "False", observedGeneration: 1, reason: Suspended, message: spec.suspend is true}
