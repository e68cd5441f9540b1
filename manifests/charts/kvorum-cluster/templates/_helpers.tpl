{{- define "kvorum-cluster.name" -}}
{{- $name := default .Release.Name .Values.name }}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,38}[a-z0-9])?$" $name) }}
{{- fail (printf "%s is not a valid StoreCluster name: set `name` to at most 40 lowercase letters, digits and '-', starting with a letter" $name) }}
{{- end }}
{{- $name }}
{{- end }}

{{- define "kvorum-cluster.metadata" -}}
name: {{ include "kvorum-cluster.name" . | quote }}
namespace: {{ .Release.Namespace | quote }}
labels:
  app.kubernetes.io/name: {{ .Chart.Name }}
  app.kubernetes.io/instance: {{ .Release.Name | quote }}
  app.kubernetes.io/managed-by: {{ .Release.Service }}
  helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | trunc 63 | trimSuffix "-" }}
  {{- with .Values.labels }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- with .Values.annotations }}
annotations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}
