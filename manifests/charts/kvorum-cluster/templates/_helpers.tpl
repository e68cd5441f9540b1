{{- /*
The name of the StoreCluster. As a dependency the chart adds its own name or alias, as Bitnami's chart does,
because the parent's own Pods may already have the release's name.
*/}}
{{- define "kvorum-cluster.name" -}}
{{- $name := default (ternary .Release.Name (printf "%s-%s" .Release.Name .Chart.Name) .Chart.IsRoot) .Values.name }}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,38}[a-z0-9])?$" $name) }}
{{- fail (printf "%s is not a valid StoreCluster name: set `name` to at most 40 lowercase letters, digits and '-', starting with a letter" $name) }}
{{- end }}
{{- $name }}
{{- end }}

{{- /* The values of `spec` as YAML, without the fields that are null. Helm itself removes only those with a default. */}}
{{- define "kvorum-cluster.spec" -}}
{{- $spec := deepCopy .Values.spec }}
{{- include "kvorum-cluster.removeNulls" $spec }}
{{- toYaml $spec }}
{{- end }}

{{- /* It skips the `spec` of a podTemplate, which is a patch: there, null removes one of the operator's settings. */}}
{{- define "kvorum-cluster.removeNulls" -}}
{{- range $name, $value := . }}
{{- if kindIs "invalid" $value }}
{{- $_ := unset $ $name }}
{{- else if and (kindIs "map" $value) (ne $name "spec") }}
{{- include "kvorum-cluster.removeNulls" $value }}
{{- end }}
{{- end }}
{{- end }}

{{- /* The URL of the clients' Service. A parent chart calls it with `.Subcharts.ALIAS`. */}}
{{- define "kvorum-cluster.endpoint" -}}
{{- $spec := include "kvorum-cluster.spec" . | fromYaml }}
{{- $scheme := ternary "http" "https" (eq (dig "tls" "client" "source" "None" $spec) "None") }}
{{- $service := tpl (dig "service" "name" (print (include "kvorum-cluster.name" .) "-client") $spec) . }}
{{- printf "%s://%s.%s.svc:2379" $scheme $service .Release.Namespace }}
{{- end }}

{{- /* Where the backups are, as YAML. It may name the release, so that two releases do not share a place. */}}
{{- define "kvorum-cluster.destination" -}}
{{- if not .Values.backups.destination }}
{{- fail "backups.destination is empty: say where the backups are, such as {s3: {bucket: BUCKET, prefix: PREFIX, credentialsSecretRef: {name: SECRET}}}" }}
{{- end }}
{{- tpl (toYaml .Values.backups.destination) . }}
{{- end }}

{{- define "kvorum-cluster.metadata" -}}
name: {{ include "kvorum-cluster.name" . | quote }}
namespace: {{ .Release.Namespace | quote }}
labels:
  app.kubernetes.io/name: {{ .Chart.Name | quote }}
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
