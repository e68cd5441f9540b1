# The etcd that MigrationRollbackIT leaves and returns to. The test adds the Secret etcd-tls.
---
{apiVersion: v1, kind: Service, metadata: {name: etcd}, spec: {selector: {app: etcd}, ports: [{name: client, port: 2379}]}}
---
{apiVersion: v1, kind: Service, metadata: {name: etcd-headless}, spec: {selector: {app: etcd}, clusterIP: None, publishNotReadyAddresses: true}}
---
{apiVersion: v1, kind: Secret, metadata: {name: etcd}, stringData: {PASSWORD: first, TOKEN: hunter2}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: etcd}, data: {ETCD_MAX_REQUEST_BYTES: "2000000"}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: etcd}
spec:
  replicas: 3
  serviceName: etcd-headless
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: etcd}}
  volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]
  template:
    metadata: {labels: {app: etcd}}
    spec:
      volumes: [{name: tls, secret: {secretName: etcd-tls}}]
      containers:
        - name: etcd
          image: etcd:v3.6.18
          envFrom: [{configMapRef: {name: etcd}}, {prefix: ETCD_ROOT_, secretRef: {name: etcd}}]
          env: [{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
          volumeMounts: [{name: data, mountPath: /data}, {name: tls, mountPath: /tls}]
          ports: [{containerPort: 2379}]
          readinessProbe: {httpGet: {path: /readyz, port: 2381}, periodSeconds: 2, timeoutSeconds: 5}
          args:
            - --name=$(POD)
            - --data-dir=/data/etcd
            - --listen-peer-urls=http://0.0.0.0:2380
            - --listen-client-urls=https://0.0.0.0:2379
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --initial-advertise-peer-urls=http://$(POD).etcd-headless.NAMESPACE.svc:2380
            - --advertise-client-urls=https://$(POD).etcd-headless.NAMESPACE.svc:2379
            - --initial-cluster=etcd-0=http://etcd-0.etcd-headless.NAMESPACE.svc:2380,etcd-1=http://etcd-1.etcd-headless.NAMESPACE.svc:2380,etcd-2=http://etcd-2.etcd-headless.NAMESPACE.svc:2380
            - --cert-file=/tls/tls.crt
            - --key-file=/tls/tls.key
