# A platform's operator: a mirror, a digest, monitoring, and permissions that somebody else grants.
image:
  registry: mirror.example.com:5000/ghcr
  digest: sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
imagePullSecrets: [{name: mirror}]
rbac: {create: false}
serviceAccount: {create: false, name: platform}
replicaCount: 2
clusterDomain: kube.example.org
extraEnv: [{name: JAVA_TOOL_OPTIONS, value: -Xss512k}]
priorityClassName: system-cluster-critical
nodeSelector: {example.com/pool: system}
tolerations: [{key: example.com/system, operator: Exists}]
podLabels: {example.com/team: platform}
podAnnotations: {example.com/owner: platform}
networkPolicy: {enabled: true, apiServer: [{ipBlock: {cidr: 10.0.0.0/24}}]}
podMonitor: {enabled: true, labels: {release: prometheus}}
prometheusRule: {enabled: true, labels: {release: prometheus}}
dashboards: {enabled: true, namespace: default, annotations: {grafana_folder: Kvorum}}
