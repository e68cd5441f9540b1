# -- The name of the StoreCluster. Empty: that of the release.
name: ""
# -- More labels for the StoreCluster and its NetworkPolicy.
labels: {}
# -- Annotations for both. With `helm.sh/resource-policy: keep` the cluster runs on after an uninstall.
annotations: {}

# The spec of the StoreCluster. It takes every field that `kubectl explain kvc.spec` lists; Kubernetes checks them.
spec:
  # -- How many voting members the cluster has.
  replicas: 3
  # -- The version of the store. Empty: the chart's appVersion, so that a new chart restarts the members one by one.
  version: ""
  storage:
    # -- The size of each member's volume.
    size: 8Gi
    # -- `Adopt`: an install goes on with the data that an uninstall left. `Ignore`: it forms an empty cluster beside them.
    existingVolumes: Adopt
    retention:
      # -- `Retain`: an uninstall keeps the volumes. **With `Delete` it deletes the data.**
      onClusterDelete: Retain

networkPolicy:
  # -- Let only members, the operator, `clients` and `scrapers` reach the members, each on its own ports.
  enabled: false
  # -- Who may reach the client port, as NetworkPolicy peers. The default is every Pod of the namespace. Empty: nobody.
  clients:
    - podSelector: {}
  # -- Who may read the members' metrics, as NetworkPolicy peers. Empty: nobody.
  scrapers:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: monitoring
  # -- The namespace in which the operator runs.
  operatorNamespace: kvorum-system
