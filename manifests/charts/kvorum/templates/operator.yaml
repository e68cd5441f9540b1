apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "kvorum.operator" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "kvorum.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicaCount }}
  selector:
    matchLabels:
      {{- include "kvorum.selectorLabels" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "kvorum.labels" . | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- /* The operator checks its permission to read Nodes only at startup, so a change must restart it. */}}
      {{- $nodes := ternary (dict "kvorum.io/cluster-role-for-nodes" "true") dict .Values.rbac.clusterRoleForNodes }}
      {{- with merge $nodes .Values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ include "kvorum.serviceAccount" . | quote }}
      {{- range list "imagePullSecrets" "priorityClassName" "nodeSelector" "tolerations" "affinity" "topologySpreadConstraints" }}
      {{- if get $.Values . }}
      {{- pick $.Values . | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
      securityContext:
        {{- toYaml .Values.podSecurityContext | nindent 8 }}
      containers:
        - name: operator
          image: {{ include "kvorum.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy | quote }}
          args:
            - --health-address=0.0.0.0:8080
            - {{ print "--store-repository=" .Values.image.registry "/" .Values.image.storeRepository | quote }}
            {{- with .Values.clusterDomain }}
            - {{ print "--cluster-domain=" . | quote }}
            {{- end }}
            {{- with .Values.watchNamespaces }}
            - {{ print "--namespaces=" (join "," .) | quote }}
            {{- end }}
            {{- with .Values.limits.allowedImages }}
            - {{ print "--allowed-images=" (join "," .) | quote }}
            {{- end }}
            {{- if not .Values.limits.allowPodOverrides }}
            - --allow-pod-overrides=false
            {{- end }}
          env:
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - name: http
              containerPort: 8080
          startupProbe:
            httpGet:
              path: /readyz
              port: http
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 900
          livenessProbe:
            httpGet:
              path: /livez
              port: http
            periodSeconds: 20
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
            periodSeconds: 5
            timeoutSeconds: 5
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            {{- toYaml .Values.securityContext | nindent 12 }}
          volumeMounts:
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: tmp
          emptyDir: {}
