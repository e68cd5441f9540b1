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

{{- /*
The values of `spec` and `auth` as one spec in YAML, without the fields that are null. Helm itself removes only those
with a default. An empty `auth` says nothing, while an empty `spec.auth` turns authentication on, as in a manifest.
*/}}
{{- define "kvorum-cluster.spec" -}}
{{- $spec := deepCopy .Values.spec }}
{{- $auth := deepCopy (default dict .Values.auth) }}
{{- include "kvorum-cluster.removeNulls" $spec }}
{{- include "kvorum-cluster.removeNulls" $auth }}
{{- with $auth }}
{{- $_ := set $spec "auth" (mergeOverwrite (default dict $spec.auth) .) }}
{{- end }}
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

{{- /*
The source of the clients' TLS, or nothing if the values name none. Then a new cluster has TLS, and one that exists
keeps what it has. A template cannot tell which, because Argo CD renders every release as a new one.
*/}}
{{- define "kvorum-cluster.clientSource" -}}
{{- dig "tls" "client" "source" "" (include "kvorum-cluster.spec" . | fromYaml) }}
{{- end }}

{{- /* The host and port of the clients' Service. */}}
{{- define "kvorum-cluster.address" -}}
{{- $spec := include "kvorum-cluster.spec" . | fromYaml }}
{{- $service := tpl (dig "service" "name" (print (include "kvorum-cluster.name" .) "-client") $spec) . }}
{{- printf "%s.%s.svc:2379" $service .Release.Namespace }}
{{- end }}

{{- /* The URL of the clients' Service. A parent chart calls it with `.Subcharts.ALIAS`. */}}
{{- define "kvorum-cluster.endpoint" -}}
{{- $source := include "kvorum-cluster.clientSource" . }}
{{- if not $source }}
{{- fail (printf "the cluster's URL depends on its TLS, so set the value `%s.spec.tls.client.source`: to None if its clients use http:// today, or to Operator for a new cluster" .Chart.Name) }}
{{- end }}
{{- printf "%s://%s" (ternary "http" "https" (eq $source "None")) (include "kvorum-cluster.address" .) }}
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

{{- /*
Adds the `defaults` that `values` lacks. With --reuse-values, Helm gives this chart the defaults of the installed one
in place of its own. `merge` would not do, because it also replaces false, 0 and empty lists.
*/}}
{{- define "kvorum-cluster.fillIn" -}}
{{- range $name, $default := .defaults }}
{{- if not (hasKey $.values $name) }}
{{- $_ := set $.values $name $default }}
{{- else if and (kindIs "map" $default) (kindIs "map" (get $.values $name)) }}
{{- include "kvorum-cluster.fillIn" (dict "values" (get $.values $name) "defaults" $default) }}
{{- end }}
{{- end }}
{{- end }}

{{- /*
Fails an upgrade that would put this cluster in the place of one with another name. Helm would delete that one, or
with `helm.sh/resource-policy: keep` leave it behind, and the clients would get an empty store.
A cluster that the release drops is taken for this one's predecessor if this one is new, or if both have the same alias.
So removing one of two aliases passes. A kept cluster that an earlier install has left is in no danger.
*/}}
{{- define "kvorum-cluster.rejectRenaming" -}}
{{- $name := include "kvorum-cluster.name" . }}
{{- $ofRelease := dict }}
{{- range (lookup "kvorum.io/v1beta1" "StoreCluster" .Release.Namespace "").items }}
{{- if and (eq (dig "annotations" "meta.helm.sh/release-name" "" .metadata) $.Release.Name) (not .metadata.deletionTimestamp) }}
{{- $_ := set $ofRelease .metadata.name .metadata }}
{{- end }}
{{- end }}

{{- $rendered := .Release.kvorumClusters }}
{{- $parents := .Template.BasePath | splitList "/charts/" | initial }}
{{- $predecessor := "" }}
{{- range $other, $metadata := $ofRelease }}
{{- $alias := regexReplaceAll "-v?[0-9]+[.][0-9]+[.].*" (dig "labels" "helm.sh/chart" "" $metadata) "" }}
{{- $isKept := eq (dig "annotations" "helm.sh/resource-policy" "" $metadata) "keep" }}
{{- $isNew := not (hasKey $ofRelease $name) }}
{{- if hasKey $rendered $other }}
  {{- /* It stays. */}}
{{- else if eq $alias $.Chart.Name }}
  {{- $predecessor = ternary $other $predecessor (or $isNew (not $isKept)) }}
{{- else if has $alias (values $rendered) }}
  {{- /* That alias checks it. */}}
{{- else if and $parents (or (not $alias) (has $alias $parents)) }}
  {{- /* A parent's own template has made it, and nothing here tells whether it stays. */}}
{{- else if $isNew }}
  {{- $predecessor = default $other $predecessor }}
{{- end }}
{{- end }}

{{- with $predecessor }}
{{- $value := append (append $parents $.Chart.Name | rest) "name" | join "." }}
{{- /* A StoreUser keeps its name, and cannot move to another cluster. */}}
{{- $objects := list (print "storecluster/" .) }}
{{- range $template, $_ := $.Values.users }}
{{- $user := lookup "kvorum.io/v1beta1" "StoreUser" $.Release.Namespace (tpl $template $) }}
{{- if eq (dig "spec" "clusterRef" "name" "" $user) $predecessor }}
{{- $objects = append $objects (print "storeuser/" $user.metadata.name) }}
{{- end }}
{{- end }}
{{- fail (printf "this upgrade would replace the StoreCluster %s with %s, which does not have its data. To keep the cluster, set the value `%s` to %s. If you no longer need it, first run: kubectl delete %s --namespace %s" . $name $value . (join " " $objects) $.Release.Namespace) }}
{{- end }}
{{- end }}
