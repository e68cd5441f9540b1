# Members of upstream etcd under the same operator. The image has no entrypoint that starts the
# server, so the command is set.
apiVersion: kvorum.io/v1alpha1
kind: StoreCluster
metadata:
  name: upstream
  namespace: default
spec:
  replicas: 3
  version: v3.4.23
  image:
    repository: quay.io/coreos/etcd
    command: ["etcd"]
  storage:
    size: 1Gi
