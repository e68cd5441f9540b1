# The store of a kube-apiserver that runs as a Pod in the same namespace (a hosted control plane).
# Never use it for the Kubernetes cluster that it runs on: that cluster could not start without its store.
#
# The operator creates and renews the Secret control-plane-client-app. The kube-apiserver's Pod needs:
#
#   containers:
#     - name: kube-apiserver
#       args:
#         - --etcd-servers=https://control-plane-client:2379
#         - --etcd-cafile=/etc/store/ca.crt
#         - --etcd-certfile=/etc/store/tls.crt
#         - --etcd-keyfile=/etc/store/tls.key
#       volumeMounts:
#         - {name: store, mountPath: /etc/store, readOnly: true}
#   volumes:
#     - {name: store, secret: {secretName: control-plane-client-app}}
#
# With spec.auth it needs a StoreUser with root: true instead, or it may not compact. See docs/use/applications.md.
# Connect to the Service, not to members: a member that is replaced gets a new name.
# kube-apiserver reads ca.crt only when it starts. Restart it when the certificate authority changes.
apiVersion: kvorum.io/v1beta1
kind: StoreCluster
metadata:
  name: control-plane
spec:
  replicas: 3
  tls:
    client: {source: Operator}
  storage:
    size: 20Gi
  resources:
    requests: {cpu: "1", memory: 2Gi}
    limits: {memory: 2Gi}
  config:
    quotaBackendBytes: 8Gi
    # kube-apiserver compacts the history itself, every five minutes. The store does so only near its quota.
    autoCompaction: {mode: Pressure}
