image:
  # -- The registry of the operator's image and of the members' default image. It may end in a path.
  registry: ghcr.io
  # -- The operator's image in that registry.
  repository: kvorum/operator
  # -- The tag of the operator's image. Empty: the chart's appVersion.
  tag: ""
  # -- The digest of the operator's image (`sha256:...`). It takes the place of the tag.
  digest: ""
  # -- When the operator's image is pulled.
  pullPolicy: IfNotPresent
  # -- The members' image in that registry, for each StoreCluster without `spec.image.repository`.
  storeRepository: kvorum/store
# -- Secrets with registry credentials for the operator's image, as `[{name: ...}]`.
imagePullSecrets: []

crds:
  # -- Install and upgrade the CRDs with this release. Only one release in a Kubernetes can do that.
  enabled: true
  # -- Keep the CRDs at an uninstall. **With false, an uninstall deletes every StoreCluster.**
  keep: true

# -- The namespaces that the operator looks after, with a Role in each. Empty: all, with a ClusterRole.
watchNamespaces: []
# -- How many clusters may have their members restarted for an edit at a time.
renewals: 1

limits:
  # -- The images that members, sidecars and init containers may run: an image, a repository, or `PREFIX/*`. Empty: any.
  allowedImages: []
  # -- Let a StoreCluster set `image.command`, `podTemplate.spec` and `podTemplate.securityContext`.
  allowPodOverrides: true

rbac:
  # -- Create the roles and their bindings.
  create: true
  # -- With `watchNamespaces`: add a ClusterRole that reads Nodes. The operator then knows zones, and sees a lost node sooner.
  clusterRoleForNodes: false
  # -- Without `watchNamespaces`: add Kvorum's resources to the built-in roles `view`, `edit` and `admin`.
  aggregateRoles: true
  # -- Let the operator write cert-manager's Certificates, for `tls.*.source: CertManager`.
  certManager: true
  # -- Set this where the admission plugin OwnerReferencesPermissionEnforcement is on, as on OpenShift. It adds `delete` on what the operator may take over.
  ownerReferencesEnforced: false
  secrets:
    # -- Which Secrets the operator may read and update: `All`, `Named` (by the two lists below) or `None`. It never lists or watches them.
    access: All
    # -- With `Named`: the StoreClusters whose certificates the operator keeps.
    clusters: []
    # -- With `Named`: your own Secrets that a `secretRef` names. The operator only reads them.
    sources: []

serviceAccount:
  # -- Create the operator's ServiceAccount.
  create: true
  # -- Its name. Empty: that of the Deployment.
  name: ""
  # -- Its annotations.
  annotations: {}

networkPolicy:
  # -- Let the operator reach only the Kubernetes API, DNS and members, and let only scrapers reach it.
  enabled: false
  # -- The ports of the Kubernetes API: that of its Service and that of its endpoints.
  apiServerPorts: [443, 6443]
  # -- The addresses of the Kubernetes API, as NetworkPolicy peers. Empty: any.
  apiServer: []
  # -- Who may read the operator's metrics, as NetworkPolicy peers. Empty: nobody.
  scrapers:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: monitoring

podMonitor:
  # -- Create two PodMonitors, for the operator and for all members. It needs the Prometheus Operator.
  enabled: false
  # -- Their labels, by which your Prometheus selects them.
  labels: {}
  # -- How often they are scraped.
  interval: 30s
prometheusRule:
  # -- Create a PrometheusRule with the alerts. It needs the Prometheus Operator.
  enabled: false
  # -- Its labels, by which your Prometheus selects it.
  labels: {}
dashboards:
  # -- Create a ConfigMap with the Grafana dashboards.
  enabled: false
  # -- Its namespace. Empty: that of the release.
  namespace: ""
  # -- Its labels, by which Grafana's sidecar finds it.
  labels:
    grafana_dashboard: "1"
  # -- Its annotations, such as the one that names a folder.
  annotations: {}

# -- How many Pods of the operator run. One acts, the others stand by.
replicaCount: 1
# -- Requests and limits of the operator.
resources:
  requests:
    cpu: 50m
    memory: 192Mi
  limits:
    memory: 512Mi
# -- More variables for the operator's container.
extraEnv: []
# -- The priority class of the operator's Pod.
priorityClassName: ""
# -- More labels for the operator's Pod.
podLabels: {}
# -- More annotations for the operator's Pod.
podAnnotations: {}
# -- The security context of the operator's Pod. It names no user: the image runs as any.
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
# -- Labels that the operator's node must have.
nodeSelector: {}
# -- Taints that the operator's Pod tolerates.
tolerations: []
# -- The affinity of the operator's Pod.
affinity: {}
# -- How the operator's Pods spread.
topologySpreadConstraints: []

# -- Takes the place of the chart's name in names.
nameOverride: ""
# -- Takes the place of `RELEASE-kvorum` at the start of every name.
fullnameOverride: ""
