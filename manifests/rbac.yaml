# Made from charts/kvorum with its default values: ./kvorum test ChartsTest -- -Dgolden=rewrite
apiVersion: v1
kind: ServiceAccount
metadata:
  name: kvorum-operator
  namespace: "kvorum-system"
  labels:
    app.kubernetes.io/name: kvorum
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: "kvorum"
    app.kubernetes.io/version: "0.1.0"
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: kvorum-operator
  labels:
    app.kubernetes.io/name: kvorum
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: "kvorum"
    app.kubernetes.io/version: "0.1.0"
rules:
  # Clusters: the operator writes their status, and the finalizer that decides about their volumes.
  - apiGroups: [kvorum.io]
    resources: [storeclusters]
    verbs: [get, list, watch, patch]
  # Its records of members.
  - apiGroups: [kvorum.io]
    resources: [storemembers]
    verbs: [get, list, watch, create, patch, delete]
  # Operations: it carries them out, and deletes them when their time is over.
  - apiGroups: [kvorum.io]
    resources: [storeoperations]
    verbs: [get, list, watch, delete]
  - apiGroups: [kvorum.io]
    resources: [storeclusters/status, storemembers/status, storeoperations/status]
    verbs: [update]
  # Members and their volumes. A patch labels a Pod with its role, or grows a volume.
  - apiGroups: [""]
    resources: [pods, persistentvolumeclaims]
    verbs: [get, list, watch, create, patch, delete]
  # Two Services, a ConfigMap and a disruption budget for each cluster. Kubernetes deletes them with it.
  - apiGroups: [""]
    resources: [services, configmaps]
    verbs: [get, list, watch, create, patch]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list, watch, create, patch]
  # It writes Events about clusters, and reads those of a Pod that does not start.
  - apiGroups: [""]
    resources: [events]
    verbs: [list, create]
  # Certificates, each Secret by its name.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, create, update]
  - apiGroups: [cert-manager.io]
    resources: [certificates]
    verbs: [get, create, update]
  # Whether the node of a silent member is ready, and its zone.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: kvorum-view
  labels:
    app.kubernetes.io/name: kvorum
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: "kvorum"
    app.kubernetes.io/version: "0.1.0"
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  - apiGroups: [kvorum.io]
    resources: [storeclusters, storemembers, storeoperations]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: kvorum-edit
  labels:
    app.kubernetes.io/name: kvorum
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: "kvorum"
    app.kubernetes.io/version: "0.1.0"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
rules:
  # Who has `edit` may create Pods and read Secrets already, so this gives nothing more.
  - apiGroups: [kvorum.io]
    resources: [storeclusters, storeoperations]
    verbs: [get, list, watch, create, update, patch, delete]
  - apiGroups: [kvorum.io]
    resources: [storeclusters/scale]
    verbs: [get, update, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: kvorum-operator
  labels:
    app.kubernetes.io/name: kvorum
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: "kvorum"
    app.kubernetes.io/version: "0.1.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: kvorum-operator
subjects:
  - kind: ServiceAccount
    name: kvorum-operator
    namespace: "kvorum-system"
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: kvorum-operator-leader
  namespace: "kvorum-system"
  labels:
    app.kubernetes.io/name: kvorum
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: "kvorum"
    app.kubernetes.io/version: "0.1.0"
rules:
  # The Lease of the operator that acts. It is renewed by a patch, and given up by an update.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, update, patch]
    resourceNames: [kvorum-operator]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: kvorum-operator-leader
  namespace: "kvorum-system"
  labels:
    app.kubernetes.io/name: kvorum
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: "kvorum"
    app.kubernetes.io/version: "0.1.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: kvorum-operator-leader
subjects:
  - kind: ServiceAccount
    name: kvorum-operator
    namespace: "kvorum-system"
