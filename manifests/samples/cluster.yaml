# A small cluster to try things with. Clients connect to http://demo-client:2379, without TLS.
# Its volumes are too small for real data: see docs/run/sizing.md.
apiVersion: kvorum.io/v1alpha1
kind: StoreCluster
metadata:
  name: demo
  namespace: default
spec:
  replicas: 3
  version: "0.1.0"
  storage:
    size: 1Gi
