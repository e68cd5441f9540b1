{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "kvorum-cluster.metadata" . | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      kvorum.io/cluster: {{ include "kvorum-cluster.name" . | quote }}
  policyTypes: [Ingress]
  ingress:
    # The other members, and the operator. The operator uses the peer port to check the members' certificates.
    - ports: [{port: 2379, protocol: TCP}, {port: 2380, protocol: TCP}, {port: 2382, protocol: TCP}]
      from:
        - podSelector:
            matchLabels:
              kvorum.io/cluster: {{ include "kvorum-cluster.name" . | quote }}
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: {{ .Values.networkPolicy.operatorNamespace | quote }}
          podSelector:
            matchLabels:
              app.kubernetes.io/name: kvorum
              app.kubernetes.io/component: operator
    # The Jobs that make backups.
    - ports: [{port: 2379, protocol: TCP}, {port: 2382, protocol: TCP}]
      from:
        - podSelector:
            matchLabels:
              kvorum.io/job-of: {{ include "kvorum-cluster.name" . | quote }}
    {{- if .Values.console.enabled }}
    - ports: [{port: 2379, protocol: TCP}]
      from:
        - podSelector:
            matchLabels:
              kvorum.io/console-of: {{ include "kvorum-cluster.name" . | quote }}
    {{- end }}
    {{- with .Values.networkPolicy.clients }}
    - ports: [{port: 2379, protocol: TCP}]
      from:
        {{- toYaml . | nindent 8 }}
    {{- end }}
    {{- with .Values.networkPolicy.scrapers }}
    - ports: [{port: 2381, protocol: TCP}]
      from:
        {{- toYaml . | nindent 8 }}
    {{- end }}
{{- end }}
