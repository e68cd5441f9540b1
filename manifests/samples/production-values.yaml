# A production cluster, as values for the chart kvorum-cluster. Copy this file, and keep it in Git.
# docs/run/production.md explains it. production.yaml is the same as plain manifests.

requireZones: true    # one member in each of three zones, so that any zone may fail

spec:
  version: 0.2.0
  replicas: 3
  resources:
    requests: {cpu: "1", memory: 2Gi}
    limits: {memory: 2Gi}
  storage:
    size: 20Gi
    # storageClassName: fast    # SSDs, with volumeBindingMode: WaitForFirstConsumer
  tls:
    client:
      source: Operator
  config:
    auditLevel: Writes
    quotaBackendBytes: 8Gi

auth:
  enabled: true

users:
  checkout:           # your application, which gets the Secret checkout-credentials
    permissions: [{prefix: /checkout/}]

backups:
  enabled: true
  schedule: "0 2 * * *"
  destination:        # a cluster that has lost its volumes starts from the newest backup here
    s3:
      bucket: backups
      prefix: orders  # each cluster needs its own
      region: eu-central-1
      credentialsSecretRef: {name: s3}

networkPolicy:
  enabled: true
  clients:            # only these Pods of the namespace may connect
    - podSelector: {matchLabels: {app: checkout}}
