{{/* The operator's permissions in a watched namespace. RbacIT compares them with its requests. */}}
{{- define "kvorum.rules" -}}
{{- $delete := ternary ", delete" "" .Values.rbac.ownerReferencesEnforced -}}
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
  verbs: [get, list, watch, create, update, patch{{ $delete }}]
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
  verbs: [get, list, watch, create, patch{{ $delete }}]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list, watch, create, patch{{ $delete }}]
# The operator writes Events for clusters, and reads the Events of Pods that fail to start.
- apiGroups: [""]
  resources: [events]
  verbs: [list, create]
{{- $secrets := .Values.rbac.secrets }}
{{- if eq $secrets.access "All" }}
# The Secrets of certificates and users, by name.
- apiGroups: [""]
  resources: [secrets]
  verbs: [get, create, update{{ $delete }}]
{{- else if eq $secrets.access "Named" }}
# Certificates. Kubernetes can't limit `create` to names.
- apiGroups: [""]
  resources: [secrets]
  verbs: [create]
- apiGroups: [""]
  resources: [secrets]
  verbs: [get, update{{ $delete }}]
  resourceNames:
    {{- range $cluster := $secrets.clusters }}
    {{- range list "peer-ca" "peer-members" "peer-bundle" "peer-cert-manager" "client-ca" "client-members" "client-bundle" "client-cert-manager" "client-app" "root" "operator" "backup" }}
    - {{ print $cluster "-" . | quote }}
    {{- end }}
    {{- else }}
    {{- fail "rbac.secrets.clusters is empty: with rbac.secrets.access=Named, list the names of your StoreClusters" }}
    {{- end }}
    {{- range $secrets.users }}
    - {{ . | quote }}
    {{- end }}
{{- with $secrets.sources }}
- apiGroups: [""]
  resources: [secrets]
  verbs: [get]
  resourceNames: {{ toJson . }}
{{- end }}
{{- end }}
{{- if and (ne $secrets.access "Named") (or $secrets.clusters $secrets.sources $secrets.users) }}
{{- fail "rbac.secrets.clusters, sources and users have no effect: set rbac.secrets.access=Named" }}
{{- end }}
{{- if and .Values.rbac.certManager (ne $secrets.access "None") }}
- apiGroups: [cert-manager.io]
  resources: [certificates]
  verbs: [get, create, update{{ $delete }}]
{{- end }}
{{- end }}

{{- define "kvorum.nodeRules" -}}
# To read the readiness and the zone of each member's node.
- apiGroups: [""]
  resources: [nodes]
  verbs: [list, watch]
# To see whether the Job of a large store can get a temporary volume.
- apiGroups: [storage.k8s.io]
  resources: [storageclasses]
  verbs: [get]
{{- end }}
