apiVersion: kvorum.io/v1alpha1
kind: StoreBackup
metadata: {name: demo, generation: 1}
