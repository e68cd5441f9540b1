apiVersion: kvorum.io/v1beta1
kind: StoreCluster
metadata: {name: demo, generation: 1}
spec: {}
