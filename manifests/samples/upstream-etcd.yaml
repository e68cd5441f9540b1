# Members of upstream etcd under the same operator. The image has no entrypoint that starts the
# server, so the command is set.
apiVersion: kvorum.io/v1beta1
kind: StoreCluster
metadata:
  name: upstream
  namespace: default
spec:
  engine: Etcd
  version: v3.6.18
  image:
    repository: quay.io/coreos/etcd
    command: ["etcd"]
