{{- range $name, $user := .Values.users }}
{{- $metadata := include "kvorum-cluster.metadata" $ | fromYaml }}
---
apiVersion: kvorum.io/v1beta1
kind: StoreUser
metadata:
  {{- set $metadata "name" (tpl $name $) | toYaml | nindent 2 }}
spec:
  {{- set (deepCopy $user) "clusterRef" (dict "name" (include "kvorum-cluster.name" $)) | toYaml | nindent 2 }}
{{- end }}
