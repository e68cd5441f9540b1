{{- if .Release.IsUpgrade }}
{{- include "kvorum-cluster.rejectRenaming" . }}
{{- end }}

{{- $spec := include "kvorum-cluster.spec" . | fromYaml }}
{{- $_ := set $spec "version" (default .Chart.AppVersion $spec.version) }}

{{- with dig "service" "name" "" $spec }}
{{- $_ := set $spec.service "name" (tpl . $) }}
{{- end }}

{{- /*
A cluster that has lost its volumes starts from its backups. One that exists ignores this.
Only false turns it off, because null is how Helm takes an edit back.
*/}}
{{- if eq (dig "bootstrap" "restore" nil $spec | toJson) "false" }}
{{- $_ := unset $spec.bootstrap "restore" }}
{{- if not $spec.bootstrap }}
{{- $_ := unset $spec "bootstrap" }}
{{- end }}
{{- else if and .Values.backups.destination (not $spec.bootstrap) }}
{{- $_ := set $spec "bootstrap" (dict "restore" (dict "ifEmpty" "StartEmpty")) }}
{{- end }}

{{- /* A restore that names no source reads the chart's own backups, with the identity of their Jobs. */}}
{{- $restore := dig "bootstrap" "restore" nil $spec }}
{{- if and (kindIs "map" $restore) (not (or $restore.destination $restore.backupRef)) }}
{{- $_ := set $restore "destination" (include "kvorum-cluster.destination" . | fromYaml) }}
{{- with or $restore.job .Values.backups.job }}
{{- $_ := set $restore "job" . }}
{{- end }}
{{- end }}

{{- if .Values.requireZones }}
{{- $selector := dict "matchLabels" (dict "kvorum.io/cluster" (include "kvorum-cluster.name" .)) }}
{{- $zones := dict "topologyKey" "topology.kubernetes.io/zone" "maxSkew" 1 "whenUnsatisfiable" "DoNotSchedule" "labelSelector" $selector }}
{{- $constraints := append (dig "podTemplate" "spec" "topologySpreadConstraints" list $spec) $zones }}
{{- $spec = mergeOverwrite $spec (dict "podTemplate" (dict "spec" (dict "topologySpreadConstraints" $constraints))) }}
{{- end -}}
apiVersion: kvorum.io/v1beta1
kind: StoreCluster
metadata:
  {{- include "kvorum-cluster.metadata" . | nindent 2 }}
spec:
  {{- toYaml $spec | nindent 2 }}
