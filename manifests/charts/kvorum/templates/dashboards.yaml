{{- if .Values.dashboards.enabled }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ print (include "kvorum.fullname" .) "-dashboards" | quote }}
  namespace: {{ default .Release.Namespace .Values.dashboards.namespace | quote }}
  labels:
    {{- merge dict .Values.dashboards.labels (include "kvorum.labels" . | fromYaml) | toYaml | nindent 4 }}
  {{- with .Values.dashboards.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  {{- /* Grafana's sidecar writes the files of all ConfigMaps into one directory: hence the prefix. */}}
  {{- range $path, $_ := .Files.Glob "files/dashboards/*.json" }}
  kvorum-{{ base $path | trimPrefix "kvorum-" }}: {{ $.Files.Get $path | toJson }}
  {{- end }}
{{- end }}
