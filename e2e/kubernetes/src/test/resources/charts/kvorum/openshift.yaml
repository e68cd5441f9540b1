# One namespace on OpenShift, with the right to read Nodes.
crds: {enabled: false}
fullnameOverride: stores
watchNamespaces: [default]
rbac: {clusterRoleForNodes: true, ownerReferencesEnforced: true}
