# -- Name of the StoreCluster. Defaults to the release name, or to `RELEASE-ALIAS` if this chart is a dependency.
name: ""
# -- Additional labels for the objects of this chart.
labels: {}
# -- Annotations for the objects of this chart, apart from the console. Set `helm.sh/resource-policy: keep` to keep the cluster running after an uninstall.
annotations: {}

# The spec of the StoreCluster. Any field from `kubectl explain kvc.spec` is allowed. The API server validates it.
spec:
  # -- Number of voting members.
  replicas: 3
  # -- Version of the store. Defaults to the chart's appVersion, in which case a chart upgrade causes a rolling restart.
  version: ""
  storage:
    # -- The size of each member's volume.
    size: 8Gi
    # -- What to do with volumes left by an earlier uninstall. `Adopt` starts from their data. `Ignore` leaves them alone, and starts from the backups, or empty.
    existingVolumes: Adopt
    retention:
      # -- `Retain`: an uninstall keeps the volumes. **With `Delete` it deletes the data.**
      whenDeleted: Retain

# -- Spread the members evenly over the zones, and rather leave a Pod pending than put it into another zone. Without this, spreading is only preferred.
requireZones: false

# -- Authentication: the fields of `kubectl explain kvc.spec.auth`. `{enabled: true}` turns it on, with a generated password for root. Only `{enabled: false}` turns it off again.
auth: {}
# -- StoreUsers, by name. Each has the fields of `kubectl explain kvu.spec`, apart from `clusterRef`. With users, you must choose `true` or `false` for `auth.enabled`.
users: {}

# Any other field from `kubectl explain kvbs.spec` is allowed too, apart from clusterRef.
backups:
  # -- Create a StoreBackupSchedule. If there is a `destination`, you must choose `true` or `false`.
  enabled: null
  # -- When to make full backups, as in cron and in UTC. In between, the changes are saved every five minutes.
  schedule: "0 2 * * *"
  # -- Where the backups are: the fields of `kubectl explain kvbs.spec.destination`. A new cluster without volumes starts from the newest backup there, unless `spec.bootstrap` names another source.
  destination: {}

console:
  # -- Deploy the console as the Service `NAME-console`, port 8080. People log in as users of the store, so it needs `auth`.
  enabled: false
  # -- The operator's image, which has the console. No image is published yet, so name the one in your registry. Its tag defaults to the chart's appVersion.
  image: ghcr.io/kvorum/operator
  # -- The names by which browsers reach it through an ingress. A port-forward needs none.
  hosts: []
  # -- With client TLS, the Secret with its `ca.crt`, `tls.crt` and `tls.key`. Defaults to `NAME-client-app`, which only the operator's CA issues.
  tlsSecret: ""
  # -- More flags of `kubectl kvorum console`, such as `--read-only`.
  args: []

networkPolicy:
  # -- Create a NetworkPolicy that admits only other members, the operator, `clients` and `scrapers`.
  enabled: false
  # -- NetworkPolicy peers that may reach the client port and the console. The default is every Pod in the namespace. An empty list allows none.
  clients:
    - podSelector: {}
  # -- NetworkPolicy peers that may scrape the members. An empty list allows none.
  scrapers:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: monitoring
  # -- The namespace in which the operator runs.
  operatorNamespace: kvorum-system
