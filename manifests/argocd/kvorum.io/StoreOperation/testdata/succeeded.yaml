apiVersion: kvorum.io/v1beta1
kind: StoreOperation
metadata: {name: demo, generation: 1}
status:
  phase: Succeeded
  conditions:
    - {type: Ready, status: "True", observedGeneration: 1, message: demo-2 is the leader}
    - {type: Stalled, status: "False", observedGeneration: 1, message: demo-2 is the leader}
