# Made from values.yaml: ./kvorum test ReusedValuesIT -- -Dgolden=rewrite
name: ""
labels: {}
annotations: {}
spec:
  version: ""
requireZones: false
auth: {}
users: {}
backups:
  enabled: null
  destination: {}
console:
  enabled: false
  image: "ghcr.io/kvorum/operator"
  hosts: []
  tlsSecret: ""
  args: []
networkPolicy:
  enabled: false
  clients:
  - podSelector: {}
  scrapers:
  - namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: "monitoring"
  operatorNamespace: "kvorum-system"
