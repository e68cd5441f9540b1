# Three members with all defaults. Clients connect to http://demo-client:2379, without TLS.
apiVersion: kvorum.io/v1beta1
kind: StoreCluster
metadata:
  name: demo
  namespace: default
spec: {}
