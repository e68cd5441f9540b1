# Three members in three zones, with TLS for clients. It survives the loss of any one zone.
# Applications mount the Secret production-client-app and connect to https://production-client:2379.
# docs/run/production.md lists what else production needs, and docs/run/sizing.md explains the numbers.
apiVersion: kvorum.io/v1beta1
kind: StoreCluster
metadata:
  name: production
spec:
  replicas: 3
  tls:
    client: {source: Operator}
  storage:
    size: 20Gi
    # Use an SSD StorageClass with volumeBindingMode: WaitForFirstConsumer. A later change replaces the members.
    # storageClassName: fast
  resources:
    requests: {cpu: "1", memory: 2Gi}
    limits: {memory: 2Gi}
  config:
    quotaBackendBytes: 8Gi
  podTemplate:
    spec:
      # By default, spreading over zones is preferred. Here it is required, so nodes need the zone label.
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {kvorum.io/cluster: production}
  # Edits restart members only at these times. Repairs don't wait.
  maintenanceWindows:
    - {days: [Sat, Sun], start: "02:00", duration: 4h, timeZone: Europe/Berlin}
