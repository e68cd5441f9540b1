{{- /* Helm renders the deepest paths first, so the other templates find the values complete. */}}
{{- include "kvorum.fillIn" (dict "values" .Values "defaults" (.Files.Get "files/defaults.yaml" | fromYaml)) }}
