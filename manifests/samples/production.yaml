# A production cluster, as plain manifests: what the chart kvorum-cluster makes of production-values.yaml.
# Copy this file, and keep it in Git. docs/run/production.md explains it.
apiVersion: kvorum.io/v1beta1
kind: StoreCluster
metadata:
  name: orders
spec:
  version: 0.2.0
  replicas: 3
  resources:
    requests: {cpu: "1", memory: 2Gi}
    limits: {memory: 2Gi}
  storage:
    size: 20Gi
    # storageClassName: fast    # SSDs, with volumeBindingMode: WaitForFirstConsumer
    existingVolumes: Adopt      # if it is deleted and applied again, it starts from its volumes
    retention: {whenDeleted: Retain}
  tls:
    client:
      source: Operator
  auth:
    enabled: true
  config:
    auditLevel: Writes
    quotaBackendBytes: 8Gi
  podTemplate:
    spec:
      topologySpreadConstraints:    # one member in each of three zones, so that any zone may fail
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {kvorum.io/cluster: orders}
  bootstrap:
    restore:                     # a new cluster starts from the newest backup,
      ifEmpty: StartEmpty        # or empty on its first day
      destination:               # the same as in the schedule below
        s3:
          bucket: backups
          prefix: orders
          region: eu-central-1
          credentialsSecretRef: {name: s3}
---
# Your application, which gets the Secret checkout-credentials.
apiVersion: kvorum.io/v1beta1
kind: StoreUser
metadata:
  name: checkout
spec:
  clusterRef: {name: orders}
  permissions: [{prefix: /checkout/}]
---
apiVersion: kvorum.io/v1beta1
kind: StoreBackupSchedule
metadata:
  name: orders
spec:
  clusterRef: {name: orders}
  schedule: "0 2 * * *"
  destination:
    s3:
      bucket: backups
      prefix: orders    # each cluster needs its own
      region: eu-central-1
      credentialsSecretRef: {name: s3}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: orders
spec:
  podSelector:
    matchLabels: {kvorum.io/cluster: orders}
  policyTypes: [Ingress]
  ingress:
    # The other members, and the operator.
    - ports: [{port: 2379, protocol: TCP}, {port: 2380, protocol: TCP}, {port: 2382, protocol: TCP}]
      from:
        - podSelector:
            matchLabels: {kvorum.io/cluster: orders}
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: kvorum-system}
          podSelector:
            matchLabels: {app.kubernetes.io/name: kvorum, app.kubernetes.io/component: operator}
    # The Jobs that make backups.
    - ports: [{port: 2379, protocol: TCP}, {port: 2382, protocol: TCP}]
      from:
        - podSelector:
            matchLabels: {kvorum.io/job-of: orders}
    # Your applications.
    - ports: [{port: 2379, protocol: TCP}]
      from:
        - podSelector:
            matchLabels: {app: checkout}
    # Prometheus.
    - ports: [{port: 2381, protocol: TCP}]
      from:
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: monitoring}
