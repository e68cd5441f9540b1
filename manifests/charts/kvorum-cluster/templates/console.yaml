{{- if .Values.console.enabled }}
{{- if not (or .Values.auth .Values.spec.auth) }}
{{- fail "the console needs users to log in: set auth.enabled=true" }}
{{- end }}
{{- $name := include "kvorum-cluster.name" . }}
{{- $spec := include "kvorum-cluster.spec" . | fromYaml }}
{{- $source := dig "tls" "client" "source" "None" $spec }}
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
            - {{ print "--endpoints=" (include "kvorum-cluster.endpoint" .) | quote }}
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
{{- end }}
