# Made from values.yaml: ./kvorum test ReusedValuesIT -- -Dgolden=rewrite
image:
  registry: "ghcr.io"
  repository: "kvorum/operator"
  tag: ""
  digest: ""
  pullPolicy: "IfNotPresent"
  storeRepository: "kvorum/store"
imagePullSecrets: []
crds:
  enabled: true
  keep: true
watchNamespaces: []
clusterDomain: ""
limits:
  allowedImages: []
  allowPodOverrides: true
rbac:
  create: true
  clusterRoleForNodes: false
  aggregateRoles: true
  certManager: true
  ownerReferencesEnforced: false
  secrets:
    access: "All"
    clusters: []
    sources: []
    users: []
serviceAccount:
  create: true
  name: ""
  annotations: {}
networkPolicy:
  enabled: false
  apiServerPorts:
  - 443
  - 6443
  apiServer: []
  scrapers:
  - namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: "monitoring"
podMonitor:
  enabled: false
  labels: {}
  interval: "30s"
prometheusRule:
  enabled: false
  labels: {}
dashboards:
  enabled: false
  namespace: ""
  labels: {}
  annotations: {}
replicaCount: 1
extraEnv: []
priorityClassName: ""
podLabels: {}
podAnnotations: {}
nodeSelector: {}
affinity: {}
topologySpreadConstraints: []
nameOverride: ""
fullnameOverride: ""
