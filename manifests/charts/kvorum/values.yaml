image:
  # -- Registry of the operator image and the default member image. It may include a path.
  registry: ghcr.io
  # -- Repository of the operator image.
  repository: kvorum/operator
  # -- Tag of the operator image. Defaults to the chart's appVersion.
  tag: ""
  # -- Digest of the operator image (`sha256:...`). If set, it is used instead of the tag.
  digest: ""
  # -- Pull policy of the operator image.
  pullPolicy: IfNotPresent
  # -- Repository of the member image, for StoreClusters that do not set `spec.image.repository`.
  storeRepository: kvorum/store
# -- Secrets with registry credentials for the operator's image, as `[{name: ...}]`.
imagePullSecrets: []

crds:
  # -- Install and upgrade the CRDs with this release. Enable it in only one release per Kubernetes cluster.
  enabled: true
  # -- Keep the CRDs on uninstall. **If false, an uninstall deletes every StoreCluster.**
  keep: true

# -- Namespaces to watch. The chart creates a Role in each. If empty, the operator watches all namespaces with a ClusterRole.
watchNamespaces: []
# -- DNS domain of Services, for the members' certificates. If empty, the operator finds it in its `/etc/resolv.conf`.
clusterDomain: ""

limits:
  # -- Images that members, sidecars and init containers may use. Each entry is an image, a repository, or `PREFIX/*`. An empty list allows any.
  allowedImages: []
  # -- Allow StoreClusters to set `image.command` and any field of `podTemplate.spec`. If false, only the scheduling fields are allowed.
  allowPodOverrides: true

rbac:
  # -- Create the roles and their bindings.
  create: true
  # -- With `watchNamespaces`: add a ClusterRole that reads Nodes and StorageClasses. The operator needs it to see zones, to detect node failures quickly, and to give large Jobs a volume.
  clusterRoleForNodes: false
  # -- Without `watchNamespaces`: add Kvorum's resources to the built-in roles `view`, `edit` and `admin`.
  aggregateRoles: true
  # -- Allow the operator to manage cert-manager's Certificates, for `tls.*.source: CertManager`.
  certManager: true
  # -- Enable this if the OwnerReferencesPermissionEnforcement admission plugin is on, as on OpenShift. It grants `delete` on the objects that the operator may adopt.
  ownerReferencesEnforced: false
  secrets:
    # -- Which Secrets the operator may read and update: `All`, `Named` (see the two lists below) or `None`. It never lists or watches them.
    access: All
    # -- With `Named`: the StoreClusters whose certificates the operator manages.
    clusters: []
    # -- With `Named`: your own Secrets with certificates or passwords. The operator only reads them.
    sources: []
    # -- With `Named`: the Secrets that the operator writes for StoreUsers.
    users: []

serviceAccount:
  # -- Create the operator's ServiceAccount.
  create: true
  # -- Name of the ServiceAccount. Defaults to the name of the Deployment.
  name: ""
  # -- Annotations of the ServiceAccount.
  annotations: {}

networkPolicy:
  # -- Create a NetworkPolicy that limits egress to the Kubernetes API, DNS and members, and ingress to `scrapers`.
  enabled: false
  # -- Ports of the Kubernetes API: the Service port and the endpoint port.
  apiServerPorts: [443, 6443]
  # -- The addresses of the Kubernetes API, as NetworkPolicy peers. An empty list allows any.
  apiServer: []
  # -- NetworkPolicy peers that may scrape the operator. An empty list allows none.
  scrapers:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: monitoring

podMonitor:
  # -- Create two PodMonitors, for the operator and for all members. Requires the Prometheus Operator.
  enabled: false
  # -- Labels that your Prometheus uses to select the PodMonitors.
  labels: {}
  # -- Scrape interval.
  interval: 30s
prometheusRule:
  # -- Create a PrometheusRule with the alerts. Requires the Prometheus Operator.
  enabled: false
  # -- Labels that your Prometheus uses to select the PrometheusRule.
  labels: {}
dashboards:
  # -- Create a ConfigMap with the Grafana dashboards.
  enabled: false
  # -- Namespace of the ConfigMap. Defaults to the release namespace.
  namespace: ""
  # -- Labels that Grafana's sidecar uses to find the ConfigMap.
  labels:
    grafana_dashboard: "1"
  # -- Annotations of the ConfigMap, for example to choose a Grafana folder.
  annotations: {}

# -- Number of operator replicas. One is active, and the others are on standby.
replicaCount: 1
# -- Requests and limits of the operator.
resources:
  requests:
    cpu: 50m
    memory: 192Mi
  limits:
    memory: 512Mi
# -- Additional environment variables for the operator's container.
extraEnv: []
# -- The priority class of the operator's Pod.
priorityClassName: ""
# -- Additional labels for the operator's Pod.
podLabels: {}
# -- Additional annotations for the operator's Pod.
podAnnotations: {}
# -- The security context of the operator's Pod. It sets no user ID, because the image can run as any user.
podSecurityContext:
  runAsNonRoot: true
  seccompProfile:
    type: RuntimeDefault
# -- The security context of the operator's container.
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
# -- Node selector of the operator's Pod.
nodeSelector: {}
# -- Tolerations of the operator's Pod. With these it leaves a lost node after 10 seconds, not after five minutes.
tolerations:
  - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 10}
  - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 10}
# -- The affinity of the operator's Pod.
affinity: {}
# -- Topology spread constraints of the operator's Pods.
topologySpreadConstraints: []

# -- Overrides the chart name in resource names.
nameOverride: ""
# -- Overrides the prefix `RELEASE-kvorum` of all resource names.
fullnameOverride: ""
