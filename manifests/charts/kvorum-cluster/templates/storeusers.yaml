{{- /* To turn authentication on unasked would lock the clients of an existing release out. */}}
{{- if and .Values.users (not (hasKey (include "kvorum-cluster.spec" . | fromYaml) "auth")) }}
{{- fail "users are declared, but nothing would enforce their permissions: set auth.enabled to true. If the cluster has clients that do not log in yet, set it to false until they do" }}
{{- end }}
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
