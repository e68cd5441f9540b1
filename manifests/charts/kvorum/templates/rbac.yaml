{{- $name := include "kvorum.operator" . }}
{{- if .Values.serviceAccount.create }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "kvorum.serviceAccount" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "kvorum.labels" . | nindent 4 }}
  {{- with .Values.serviceAccount.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
{{- if .Values.rbac.create }}
{{- range .Values.watchNamespaces }}
{{ include "kvorum.boundRole" (dict "root" $ "name" $name "namespace" .) }}
  {{- include "kvorum.rules" $ | nindent 2 }}
{{- else }}
{{ include "kvorum.boundRole" (dict "root" . "name" $name) }}
  {{- include "kvorum.rules" . | nindent 2 }}
  {{- include "kvorum.nodeRules" . | nindent 2 }}
{{- end }}
{{- if and .Values.watchNamespaces .Values.rbac.clusterRoleForNodes }}
{{ include "kvorum.boundRole" (dict "root" . "name" (printf "%s-nodes-%s" $name .Release.Namespace)) }}
  {{- include "kvorum.nodeRules" . | nindent 2 }}
{{- end }}
{{ include "kvorum.boundRole" (dict "root" . "name" (print $name "-leader") "namespace" .Release.Namespace) }}
  # The leader election Lease. It is renewed with patch and released with update.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, update, patch]
    resourceNames: [kvorum-operator]
{{- if and .Values.rbac.aggregateRoles (not .Values.watchNamespaces) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ print (include "kvorum.fullname" .) "-view" | quote }}
  labels:
    {{- include "kvorum.labels" . | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  - apiGroups: [kvorum.io]
    resources: [storeclusters, storemembers, storestates, storeoperations, storebackups, storebackupschedules, storeusers]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ print (include "kvorum.fullname" .) "-edit" | quote }}
  labels:
    {{- include "kvorum.labels" . | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
rules:
  # The `edit` role can already create Pods and read Secrets, so this is no privilege escalation.
  - apiGroups: [kvorum.io]
    resources: [storeclusters, storeoperations, storebackups, storebackupschedules, storeusers]
    verbs: [get, list, watch, create, update, patch, delete]
  - apiGroups: [kvorum.io]
    resources: [storeclusters/scale]
    verbs: [get, update, patch]
{{- end }}
{{- end }}
