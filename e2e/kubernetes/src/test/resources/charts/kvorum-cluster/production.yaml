# Five members with TLS, which only one application reaches, and which outlive the release.
name: orders
annotations: {helm.sh/resource-policy: keep}
spec:
  replicas: 5
  version: 0.2.0
  tls: {client: {source: Operator}}
  storage: {size: 100Gi}
networkPolicy:
  enabled: true
  clients: [{podSelector: {matchLabels: {app: orders}}}]
