apiVersion: kvorum.io/v1beta1
kind: StoreBackupSchedule
metadata: {name: demo, generation: 1}
status:
  conditions:
    - {type: Ready, status: "True", observedGeneration: 1, reason: BackedUp, message: revision 7 is saved}
    - {type: Stalled, status: "False", observedGeneration: 1, reason: BackedUp, message: revision 7 is saved}
