{{- $spec := deepCopy .Values.spec }}
{{- with .Values.auth }}
{{- $_ := set $spec "auth" (mergeOverwrite (default dict $spec.auth) .) }}
{{- end }}
{{- $_ := set $spec "version" (default .Chart.AppVersion $spec.version) -}}
apiVersion: kvorum.io/v1beta1
kind: StoreCluster
metadata:
  {{- include "kvorum-cluster.metadata" . | nindent 2 }}
spec:
  {{- toYaml $spec | nindent 2 }}
