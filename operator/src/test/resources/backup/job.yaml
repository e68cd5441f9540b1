---
activeDeadlineSeconds: 7200
backoffLimit: 3
podFailurePolicy:
  rules:
  - action: "FailJob"
    onExitCodes:
      operator: "In"
      values:
      - 1
template:
  metadata:
    labels:
      team: "a"
      app.kubernetes.io/name: "kvorum"
      app.kubernetes.io/component: "job"
      app.kubernetes.io/managed-by: "kvorum-operator"
      kvorum.io/job-of: "demo"
  spec:
    automountServiceAccountToken: false
    containers:
    - args:
      - "backup"
      - "verify"
      - "s3://safe/$$(AWS_SECRET_ACCESS_KEY)"
      - "--s3-endpoint=https://s3"
      - "--s3-path-style=true"
      - "--s3-cacert=/etc/kvorum/tls/s3/ca.crt"
      - "--expect-cluster-id=c1"
      - "--endpoints=https://demo-1.demo-peer.test.svc:2382,https://demo-2.demo-peer.test.svc:2382"
      - "--cacert=/etc/kvorum/tls/client/ca.crt"
      - "--user=kvorum-backup"
      - "--id=UID"
      - "--work-dir=/var/lib/kvorum-work"
      - "--writer=CLUSTER-UID"
      - "--hold-bytes=0"
      - "--site=here/test/demo"
      - "--result-file=/dev/termination-log"
      command:
      - "ctl"
      env:
      - name: "AWS_ACCESS_KEY_ID"
        valueFrom:
          secretKeyRef:
            key: "AWS_ACCESS_KEY_ID"
            name: "keys"
      - name: "AWS_SECRET_ACCESS_KEY"
        valueFrom:
          secretKeyRef:
            key: "AWS_SECRET_ACCESS_KEY"
            name: "keys"
      - name: "ETCDCTL_PASSWORD"
        valueFrom:
          secretKeyRef:
            key: "backup-password"
            name: "demo-peer-bundle"
      image: "ghcr.io/kvorum/store:0.2.0"
      imagePullPolicy: "IfNotPresent"
      name: "store"
      resources:
        limits:
          memory: "1Gi"
        requests:
          cpu: "100m"
          memory: "1Gi"
      securityContext:
        allowPrivilegeEscalation: false
        capabilities:
          drop:
          - "ALL"
        readOnlyRootFilesystem: true
      volumeMounts:
      - mountPath: "/tmp"
        name: "tmp"
      - mountPath: "/var/lib/kvorum-work"
        name: "work"
      - mountPath: "/etc/kvorum/tls/s3"
        name: "s3-ca"
        readOnly: true
      - mountPath: "/etc/kvorum/tls/client"
        name: "client-tls"
        readOnly: true
    enableServiceLinks: false
    imagePullSecrets:
    - name: "registry"
    nodeSelector:
      pool: "stores"
    restartPolicy: "Never"
    securityContext:
      fsGroup: 65532
      fsGroupChangePolicy: "OnRootMismatch"
      runAsGroup: 65532
      runAsNonRoot: true
      runAsUser: 65532
      seccompProfile:
        type: "RuntimeDefault"
    serviceAccountName: "saver"
    terminationGracePeriodSeconds: 30
    volumes:
    - emptyDir: {}
      name: "tmp"
    - ephemeral:
        volumeClaimTemplate:
          metadata: {}
          spec:
            accessModes:
            - "ReadWriteOnce"
            resources:
              requests:
                storage: "5Gi"
      name: "work"
    - name: "s3-ca"
      secret:
        items:
        - key: "ca.crt"
          path: "ca.crt"
        secretName: "ca"
    - name: "client-tls"
      secret:
        items:
        - key: "ca.crt"
          path: "ca.crt"
        secretName: "demo-peer-bundle"
ttlSecondsAfterFinished: 86400
