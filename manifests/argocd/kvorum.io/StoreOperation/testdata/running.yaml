apiVersion: kvorum.io/v1beta1
kind: StoreOperation
metadata: {name: demo, generation: 1}
status:
  phase: Running
  conditions:
    - {type: Ready, status: "False", observedGeneration: 1, message: demo-2 is being replaced}
    - {type: Stalled, status: "False", observedGeneration: 1, message: demo-2 is being replaced}
