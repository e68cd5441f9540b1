{{/* The operator's rights in a namespace that it looks after. RightsTest compares them with its requests. */}}
{{- define "kvorum.rules" -}}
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
{{- $delete := ternary ", delete" "" .Values.rbac.ownerReferencesEnforced }}
- apiGroups: [""]
  resources: [services, configmaps]
  verbs: [get, list, watch, create, patch{{ $delete }}]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list, watch, create, patch{{ $delete }}]
# It writes Events about clusters, and reads those of a Pod that does not start.
- apiGroups: [""]
  resources: [events]
  verbs: [list, create]
{{- $secrets := .Values.rbac.secrets }}
{{- if eq $secrets.access "All" }}
# Certificates, each Secret by its name.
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
    {{- range list "peer-ca" "peer-members" "peer-bundle" "peer-cert-manager" "client-ca" "client-members" "client-bundle" "client-cert-manager" "client-app" }}
    - {{ $cluster }}-{{ . }}
    {{- end }}
    {{- else }}
    {{- fail "rbac.secrets.clusters is empty: with rbac.secrets.access=Named, list the names of your StoreClusters" }}
    {{- end }}
{{- with $secrets.sources }}
- apiGroups: [""]
  resources: [secrets]
  verbs: [get]
  resourceNames: {{ toJson . }}
{{- end }}
{{- end }}
{{- if and (ne $secrets.access "Named") (or $secrets.clusters $secrets.sources) }}
{{- fail "rbac.secrets.clusters and rbac.secrets.sources have no effect: set rbac.secrets.access=Named" }}
{{- end }}
{{- if and .Values.rbac.certManager (ne $secrets.access "None") }}
- apiGroups: [cert-manager.io]
  resources: [certificates]
  verbs: [get, create, update{{ $delete }}]
{{- end }}
{{- end }}

{{- define "kvorum.nodeRules" -}}
# Whether the node of a silent member is ready, and its zone.
- apiGroups: [""]
  resources: [nodes]
  verbs: [list, watch]
{{- end }}
