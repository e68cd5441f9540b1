apiVersion: kvorum.io/v1alpha1
kind: StoreCluster
metadata: {name: demo, generation: 1}
spec: {version: 0.1.0}
