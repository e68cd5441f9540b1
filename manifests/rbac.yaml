# The rights of the operator. Each rule names the call that needs it; a test compares them with what
# the operator asks for.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: kvorum-operator
  namespace: kvorum-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: kvorum-operator
rules:
  # Desired state; its status is written, and the finalizer by which volumes go or stay.
  - apiGroups: [kvorum.io]
    resources: [storeclusters]
    verbs: [get, list, watch, patch]
  - apiGroups: [kvorum.io]
    resources: [storeclusters/status]
    verbs: [get, update]
  # Owner references that block deletion need this where that admission check is on.
  - apiGroups: [kvorum.io]
    resources: [storeclusters/finalizers]
    verbs: [update]
  # Member records.
  - apiGroups: [kvorum.io]
    resources: [storemembers]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [kvorum.io]
    resources: [storemembers/status]
    verbs: [get, update]
  # Members: created, labelled with their role, deleted.
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, watch, create, patch, delete]
  # Volumes: created, grown, deleted by retention.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [get, list, watch, create, patch, delete]
  # Peer and client Service; the ConfigMap with the bootstrap state.
  - apiGroups: [""]
    resources: [services, configmaps]
    verbs: [get, list, watch, create, patch]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list, watch, create, patch]
  # Whether the node of a silent member still lives.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get, list, watch]
  # Certificates: read from their source, issued, and written for the members.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, create, update]
  - apiGroups: [cert-manager.io]
    resources: [certificates]
    verbs: [get, create, update]
  # Its own are written; those of a Pod that does not start are read.
  - apiGroups: [""]
    resources: [events]
    verbs: [list, create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: kvorum-operator
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: kvorum-operator
subjects:
  - kind: ServiceAccount
    name: kvorum-operator
    namespace: kvorum-system
---
# Leader election among the operator's replicas.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: kvorum-operator-leader
  namespace: kvorum-system
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, create, update, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: kvorum-operator-leader
  namespace: kvorum-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: kvorum-operator-leader
subjects:
  - kind: ServiceAccount
    name: kvorum-operator
    namespace: kvorum-system
