auth:
  rootPasswordSecretRef: {name: etcd, key: etcd-root-password}
users:
  apisix:
    permissions: [{prefix: /apisix/}]
console: {enabled: true, hosts: [store.example.org]}
