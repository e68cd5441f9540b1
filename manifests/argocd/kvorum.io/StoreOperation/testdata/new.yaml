apiVersion: kvorum.io/v1beta1
kind: StoreOperation
metadata: {name: demo, generation: 1}
status: {observedGeneration: -1}
