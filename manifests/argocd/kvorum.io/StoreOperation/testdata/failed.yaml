apiVersion: kvorum.io/v1beta1
kind: StoreOperation
metadata: {name: demo, generation: 1}
status:
  phase: Failed
  conditions:
    - {type: Ready, status: "False", observedGeneration: 1, message: demo-9 is not a member}
    - {type: Stalled, status: "True", observedGeneration: 1, message: demo-9 is not a member}
