apiVersion: kvorum.io/v1beta1
kind: StoreBackup
metadata: {name: demo, generation: 1}
status:
  conditions:
    - {type: Ready, status: "True", observedGeneration: 1, reason: BackedUp, message: revision 7 is saved}
    - {type: Stalled, status: "False", observedGeneration: 1, reason: BackedUp, message: revision 7 is saved}
