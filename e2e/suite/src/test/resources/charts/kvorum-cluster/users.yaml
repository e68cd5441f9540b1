auth:
  rootPasswordSecretRef: {name: etcd, key: etcd-root-password}
users:
  apisix:
    permissions: [{prefix: /apisix/}]
