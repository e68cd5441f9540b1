apiVersion: kvorum.io/v1beta1
kind: StoreBackupSchedule
metadata: {name: demo, generation: 1}
