apiVersion: kvorum.io/v1beta1
kind: StoreBackup
metadata: {name: demo, generation: 1}
