{{- if .Values.backups.enabled }}
{{- $spec := omit .Values.backups "enabled" }}
{{- $_ := set $spec "clusterRef" (dict "name" (include "kvorum-cluster.name" .)) }}
{{- $_ := set $spec "destination" (include "kvorum-cluster.destination" . | fromYaml) -}}
apiVersion: kvorum.io/v1beta1
kind: StoreBackupSchedule
metadata:
  {{- include "kvorum-cluster.metadata" . | nindent 2 }}
spec:
  {{- toYaml $spec | nindent 2 }}
{{- else if and .Values.backups.destination (not (kindIs "bool" .Values.backups.enabled)) }}
{{- fail "backups.destination is set, but no backups would be made: set backups.enabled to true, or to false if you only want to restore from there" }}
{{- end }}
