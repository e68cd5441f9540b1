# Three members with all defaults. Clients connect to https://demo-client:2379,
# with ca.crt, tls.crt and tls.key from the Secret demo-client-app.
apiVersion: kvorum.io/v1beta1
kind: StoreCluster
metadata:
  name: demo
  namespace: default
spec: {}
