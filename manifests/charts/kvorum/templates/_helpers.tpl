{{/* The start of every name. It leaves room for "-operator" in 63 characters. */}}
{{- define "kvorum.fullname" -}}
{{- $name := default .Chart.Name .Values.nameOverride }}
{{- $release := ternary .Release.Name (printf "%s-%s" .Release.Name $name) (contains $name .Release.Name) }}
{{- default $release .Values.fullnameOverride | trunc 54 | trimSuffix "-" }}
{{- end }}

{{- define "kvorum.operator" -}}
{{ include "kvorum.fullname" . }}-operator
{{- end }}

{{/* Name and instance alone would also match the members of a StoreCluster that is named like the release. */}}
{{- define "kvorum.selectorLabels" -}}
app.kubernetes.io/name: kvorum
app.kubernetes.io/component: operator
{{- end }}

{{- define "kvorum.labels" -}}
{{ include "kvorum.selectorLabels" . }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/version: {{ .Chart.AppVersion | replace "+" "_" | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | trunc 63 | trimSuffix "-" }}
{{- end }}

{{- define "kvorum.serviceAccount" -}}
{{- if .Values.serviceAccount.create }}
{{- default (include "kvorum.operator" .) .Values.serviceAccount.name }}
{{- else }}
{{- required "serviceAccount.name is empty: name an existing ServiceAccount, or set serviceAccount.create=true" .Values.serviceAccount.name }}
{{- end }}
{{- end }}

{{- define "kvorum.image" -}}
{{- $image := .Values.image }}
{{- $version := ternary (print "@" $image.digest) (print ":" (default .Chart.AppVersion $image.tag)) (ne $image.digest "") }}
{{- printf "%s/%s%s" $image.registry $image.repository $version }}
{{- end }}

{{/* The head of a role and its binding to the operator; the rules follow. Without a namespace it is a ClusterRole. */}}
{{- define "kvorum.boundRole" -}}
{{- $kind := ternary "Role" "ClusterRole" (hasKey . "namespace") -}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}Binding
metadata:
  name: {{ .name | quote }}
  {{- with .namespace }}
  namespace: {{ . | quote }}
  {{- end }}
  labels:
    {{- include "kvorum.labels" .root | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: {{ $kind }}
  name: {{ .name | quote }}
subjects:
  - kind: ServiceAccount
    name: {{ include "kvorum.serviceAccount" .root | quote }}
    namespace: {{ .root.Release.Namespace | quote }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}
metadata:
  name: {{ .name | quote }}
  {{- with .namespace }}
  namespace: {{ . | quote }}
  {{- end }}
  labels:
    {{- include "kvorum.labels" .root | nindent 4 }}
rules:
{{- end }}

{{- /*
Adds the `defaults` that `values` lacks. With --reuse-values, Helm gives this chart the defaults of the installed one
in place of its own. `merge` would not do, because it also replaces false, 0 and empty lists.
*/}}
{{- define "kvorum.fillIn" -}}
{{- range $name, $default := .defaults }}
{{- if not (hasKey $.values $name) }}
{{- $_ := set $.values $name $default }}
{{- else if and (kindIs "map" $default) (kindIs "map" (get $.values $name)) }}
{{- include "kvorum.fillIn" (dict "values" (get $.values $name) "defaults" $default) }}
{{- end }}
{{- end }}
{{- end }}
