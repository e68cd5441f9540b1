apiVersion: kvorum.io/v1beta1
kind: StoreUser
metadata: {name: demo, generation: 1}
status:
  conditions:
    - {type: Ready, status: "True", observedGeneration: 1, reason: AsExpected, message: Secret demo-credentials has the credentials}
    - {type: Stalled, status: "False", observedGeneration: 1, reason: AsExpected, message: Secret demo-credentials has the credentials}
