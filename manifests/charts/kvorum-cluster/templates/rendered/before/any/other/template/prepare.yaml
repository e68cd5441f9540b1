{{- /*
Helm renders the deepest paths first. So this runs before the other templates of the release, also those of
another alias of this chart that is nested two charts deeper.
*/}}
{{- include "kvorum-cluster.fillIn" (dict "values" .Values "defaults" (.Files.Get "files/defaults.yaml" | fromYaml)) }}
{{- /* `.Release` is all that the aliases share. There each notes its cluster's name, for rejectRenaming. */}}
{{- $_ := set .Release "kvorumClusters" (set (default dict .Release.kvorumClusters) (include "kvorum-cluster.name" .) .Chart.Name) }}
