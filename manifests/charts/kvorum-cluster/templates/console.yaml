{{- if .Values.console.enabled }}
{{- $spec := include "kvorum-cluster.spec" . | fromYaml }}
{{- if not (hasKey $spec "auth") }}
{{- fail "the console needs users to log in: set auth.enabled=true" }}
{{- end }}
{{- $name := include "kvorum-cluster.name" . }}
{{- $source := include "kvorum-cluster.clientSource" . }}
{{- $showsCertificate := and (ne $source "None") (eq (dig "tls" "client" "clientAuth" "Required" $spec) "Required") }}
{{- $metadata := include "kvorum-cluster.metadata" . | fromYaml }}
{{- $_ := set $metadata "name" (print $name "-console") }}
{{- $_ := unset $metadata "annotations" -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- toYaml $metadata | nindent 2 }}
spec:
  # Sessions are in its memory.
  replicas: 1
  selector:
    matchLabels:
      kvorum.io/console-of: {{ $name | quote }}
  template:
    metadata:
      labels:
        kvorum.io/console-of: {{ $name | quote }}
    spec:
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: console
          image: {{ print .Values.console.image (ternary "" (print ":" .Chart.AppVersion) (regexMatch "[:@][^/]*$" .Values.console.image)) | quote }}
          command: [/usr/local/bin/console]
          args:
            - --store-login
            - --listen=0.0.0.0:8080
            {{- if $source }}
            - {{ print "--endpoints=" (include "kvorum-cluster.endpoint" .) | quote }}
            {{- else }}
            # The values do not say whether the cluster has TLS. If it has, the operator creates the Secret below.
            - {{ print "--endpoints=" (include "kvorum-cluster.address" .) | quote }}
            - --optional-certs
            {{- end }}
            {{- if ne $source "None" }}
            - --cacert=/etc/kvorum/tls/ca.crt
            {{- end }}
            {{- if $showsCertificate }}
            # The certificate only opens the connection. Each call has its user's token.
            - --cert=/etc/kvorum/tls/tls.crt
            - --key=/etc/kvorum/tls/tls.key
            {{- end }}
            {{- range .Values.console.hosts }}
            - {{ print "--host=" . | quote }}
            {{- end }}
            {{- range .Values.console.args }}
            - {{ . | quote }}
            {{- end }}
          ports: [{name: http, containerPort: 8080}]
          readinessProbe:
            tcpSocket: {port: 8080}
            periodSeconds: 2
          resources:
            requests: {cpu: 20m, memory: 192Mi}
            limits: {memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          {{- if ne $source "None" }}
          volumeMounts: [{name: tls, mountPath: /etc/kvorum/tls, readOnly: true}]
      volumes:
        - name: tls
          secret:
            secretName: {{ .Values.console.tlsSecret | default (print $name "-client-app") | quote }}
            {{- if not $source }}
            optional: true
            {{- end }}
          {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  {{- toYaml $metadata | nindent 2 }}
spec:
  selector:
    kvorum.io/console-of: {{ $name | quote }}
  ports: [{name: http, port: 8080}]
{{- if .Values.networkPolicy.enabled }}
---
# The members admit the console, so the console admits only those whom they admit.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- toYaml $metadata | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      kvorum.io/console-of: {{ $name | quote }}
  policyTypes: [Ingress]
  {{- with .Values.networkPolicy.clients }}
  ingress:
    - ports: [{port: 8080, protocol: TCP}]
      from:
        {{- toYaml . | nindent 8 }}
  {{- end }}
{{- end }}
{{- end }}
