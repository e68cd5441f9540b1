apiVersion: kvorum.io/v1beta1
kind: StoreUser
metadata: {name: demo, generation: 1}
status:
  conditions:
    - {type: Ready, status: "False", observedGeneration: 1, reason: InvalidSecret, message: Secret login does not exist}
    - {type: Stalled, status: "True", observedGeneration: 1, reason: InvalidSecret, message: Secret login does not exist}
