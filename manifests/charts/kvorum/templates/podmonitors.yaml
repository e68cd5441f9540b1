{{- if .Values.podMonitor.enabled }}
{{- $labels := merge dict .Values.podMonitor.labels (include "kvorum.labels" . | fromYaml) }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "kvorum.operator" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- toYaml $labels | nindent 4 }}
spec:
  selector:
    matchLabels:
      {{- include "kvorum.selectorLabels" . | nindent 6 }}
  podMetricsEndpoints:
    - port: http
      interval: {{ .Values.podMonitor.interval | quote }}
      # The label `namespace` of a metric is that of the StoreCluster, not that of the operator.
      honorLabels: true
      relabelings:
        - {action: replace, targetLabel: job, replacement: kvorum-operator}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ print (include "kvorum.fullname" .) "-members" | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- toYaml $labels | nindent 4 }}
spec:
  namespaceSelector:
    {{- with .Values.watchNamespaces }}
    matchNames: {{ toJson . }}
    {{- else }}
    any: true
    {{- end }}
  selector:
    matchExpressions: [{key: kvorum.io/cluster, operator: Exists}]
  podMetricsEndpoints:
    # This port is plaintext, also when clients need TLS.
    - port: metrics
      interval: {{ .Values.podMonitor.interval | quote }}
      # With `name`, the metrics of members and operator join on (namespace, name).
      relabelings:
        - {action: replace, targetLabel: job, replacement: kvorum-members}
        - {action: replace, targetLabel: name, sourceLabels: [__meta_kubernetes_pod_label_kvorum_io_cluster]}
{{- end }}
