# Made from charts/kvorum with its default values: ./kvorum test ChartsIT -- -Dgolden=rewrite
apiVersion: v1
kind: ServiceAccount
metadata:
  name: "kvorum-operator"
  namespace: "kvorum-system"
  labels:
    app.kubernetes.io/name: kvorum
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: "kvorum"
    app.kubernetes.io/version: "0.2.0"
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: "kvorum-operator"
  labels:
    app.kubernetes.io/name: kvorum
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: "kvorum"
    app.kubernetes.io/version: "0.2.0"
rules:
  # StoreClusters: the operator writes their status and manages the finalizer for their volumes.
  - apiGroups: [kvorum.io]
    resources: [storeclusters]
    verbs: [get, list, watch, patch]
  # StoreMembers: the operator's records of the members.
  - apiGroups: [kvorum.io]
    resources: [storemembers]
    verbs: [get, list, watch, create, update, patch, delete]
  # StoreStates: its records of clusters and schedules. They are garbage-collected with their owners.
  - apiGroups: [kvorum.io]
    resources: [storestates]
    verbs: [get, list, watch, create, update, patch]
  # StoreOperations: the operator runs them, copies their status into an annotation, and deletes them when their TTL expires.
  # It creates one when an import must start over.
  - apiGroups: [kvorum.io]
    resources: [storeoperations]
    verbs: [get, list, watch, create, patch, delete]
  # A cut-over checks and stops the source's StatefulSet, if it is asked to.
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [get]
  - apiGroups: [apps]
    resources: [statefulsets/scale]
    verbs: [patch]
  # StoreUsers. Get confirms what the cache says, before a user is changed or revoked.
  - apiGroups: [kvorum.io]
    resources: [storeusers]
    verbs: [get, list, watch]
  - apiGroups: [kvorum.io]
    resources: [storeclusters/status, storeoperations/status, storeusers/status]
    verbs: [update]
  # StoreBackups and their schedules. Patch is needed for the finalizer of whenDeleted: Delete, and for the copy of a backup's status.
  - apiGroups: [kvorum.io]
    resources: [storebackups]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [kvorum.io]
    resources: [storebackupschedules]
    verbs: [get, list, watch, patch]
  - apiGroups: [kvorum.io]
    resources: [storebackups/status, storebackupschedules/status]
    verbs: [update]
  # Jobs make and restore backups.
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [get, list, watch, create, delete]
  # A Job's log tells its progress, which the status shows.
  - apiGroups: [""]
    resources: [pods/log]
    verbs: [get]
  # Members and their volumes. Patch is needed to set a Pod's role label and to expand a volume.
  - apiGroups: [""]
    resources: [pods, persistentvolumeclaims]
    verbs: [get, list, watch, create, patch, delete]
  # Two Services for each cluster. Delete is needed when spec.service.name changes.
  - apiGroups: [""]
    resources: [services]
    verbs: [get, list, watch, create, patch, delete]
  # A ConfigMap and a disruption budget for each cluster. They are garbage-collected with the StoreCluster.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get, list, watch, create, patch]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list, watch, create, patch]
  # The operator writes Events for clusters, and reads the Events of Pods that fail to start.
  - apiGroups: [""]
    resources: [events]
    verbs: [list, create]
  # The Secrets of certificates and users, by name.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, create, update]
  - apiGroups: [cert-manager.io]
    resources: [certificates]
    verbs: [get, create, update]
  # To read the readiness and the zone of each member's node.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [list, watch]
  # To see whether the Job of a large store can get a temporary volume.
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: "kvorum-view"
  labels:
    app.kubernetes.io/name: kvorum
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: "kvorum"
    app.kubernetes.io/version: "0.2.0"
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  - apiGroups: [kvorum.io]
    resources: [storeclusters, storemembers, storestates, storeoperations, storebackups, storebackupschedules, storeusers]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: "kvorum-edit"
  labels:
    app.kubernetes.io/name: kvorum
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: "kvorum"
    app.kubernetes.io/version: "0.2.0"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
rules:
  # The `edit` role can already create Pods and read Secrets, so this is no privilege escalation.
  - apiGroups: [kvorum.io]
    resources: [storeclusters, storeoperations, storebackups, storebackupschedules, storeusers]
    verbs: [get, list, watch, create, update, patch, delete]
  - apiGroups: [kvorum.io]
    resources: [storeclusters/scale]
    verbs: [get, update, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: "kvorum-operator"
  labels:
    app.kubernetes.io/name: kvorum
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: "kvorum"
    app.kubernetes.io/version: "0.2.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: "kvorum-operator"
subjects:
  - kind: ServiceAccount
    name: "kvorum-operator"
    namespace: "kvorum-system"
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: "kvorum-operator-leader"
  namespace: "kvorum-system"
  labels:
    app.kubernetes.io/name: kvorum
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: "kvorum"
    app.kubernetes.io/version: "0.2.0"
rules:
  # The leader election Lease. It is renewed with patch and released with update.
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
  name: "kvorum-operator-leader"
  namespace: "kvorum-system"
  labels:
    app.kubernetes.io/name: kvorum
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: "kvorum"
    app.kubernetes.io/version: "0.2.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: "kvorum-operator-leader"
subjects:
  - kind: ServiceAccount
    name: "kvorum-operator"
    namespace: "kvorum-system"
