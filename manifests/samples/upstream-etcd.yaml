# Members of upstream etcd under the same operator. The image has no entrypoint that starts the
# server, so the command is set.
# Clients connect to https://upstream-client:2379, with the files in the Secret upstream-client-app.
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
