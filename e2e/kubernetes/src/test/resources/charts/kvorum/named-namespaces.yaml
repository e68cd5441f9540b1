# A team's own operator: Roles alone, Secrets by name, few images.
crds: {enabled: false}
watchNamespaces: [default, kube-public]
rbac:
  certManager: false
  secrets: {access: Named, clusters: [demo], sources: [store-tls]}
limits: {allowedImages: [ghcr.io/kvorum/store], allowPodOverrides: false}
networkPolicy: {enabled: true, scrapers: []}
podMonitor: {enabled: true}
