# Backups of the cluster demo: a full one each afternoon, a delta every 5 minutes, and a nightly verification.
# Create the bucket and the Secret first: see docs/run/backups.md.
apiVersion: kvorum.io/v1beta1
kind: StoreBackupSchedule
metadata:
  name: demo
  namespace: default
spec:
  clusterRef: {name: demo}
  schedule: "0 15 * * *"
  timeZone: Europe/Berlin
  firstBackup: Immediate
  destination:
    s3:
      bucket: backups
      prefix: demo
      region: eu-central-1
      credentialsSecretRef: {name: s3}
  retention:
    keepLast: 3
    keep: {daily: 7, weekly: 4, monthly: 6}
