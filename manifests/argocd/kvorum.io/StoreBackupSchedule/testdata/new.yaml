apiVersion: kvorum.io/v1alpha1
kind: StoreBackupSchedule
metadata: {name: demo, generation: 1}
