---
apiVersion: "v1"
kind: "Pod"
metadata:
  labels:
    kvorum.io/rollback: "store"
    kvorum.io/job-of: "store"
  name: "etcd-2-rollback-19700101-000001"
  namespace: "prod"
spec:
  affinity:
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution: {}
  containers:
  - command:
    - "etcdutl"
    - "snapshot"
    - "status"
    - "/tmp/snapshot.db"
    - "--write-out=json"
    image: "bitnami/etcd:3.5.21"
    name: "size"
    securityContext:
      runAsUser: 1001
    volumeMounts:
    - mountPath: "/data/"
      name: "data"
      subPath: "restored-19690101-000000"
    - mountPath: "/tmp"
      name: "rollback-work"
  - command:
    - "ctl"
    - "auth"
    - "status"
    - "--dial-timeout=1m"
    - "--command-timeout=24h"
    - "--endpoints=https://store-1.store-peer.prod.svc:2382"
    - "--cacert=/tls/ca.crt"
    - "--cert=/tls/tls.crt"
    - "--key=/tls/tls.key"
    image: "kvorum:0.2.0"
    name: "users"
    securityContext:
      runAsUser: 1001
    volumeMounts:
    - mountPath: "/tls"
      name: "rollback-tls"
    - mountPath: "/tmp"
      name: "rollback-work"
  - command:
    - "etcdutl"
    - "snapshot"
    - "restore"
    - "/tmp/snapshot.db"
    - "--data-dir=/data/rollback-19700101-000001/etcd"
    - "--name=etcd-2"
    - "--initial-cluster=etcd-0=http://etcd-0.peers:2380,etcd-1=http://etcd-1.peers:2380,etcd-2=http://etcd-2.peers:2380"
    - "--initial-cluster-token=rollback-19700101-000001"
    - "--initial-advertise-peer-urls=http://etcd-2.peers:2380"
    image: "bitnami/etcd:3.5.21"
    name: "restore"
    securityContext:
      runAsUser: 1001
    volumeMounts:
    - mountPath: "/data"
      name: "data"
    - mountPath: "/tmp"
      name: "rollback-work"
  enableServiceLinks: false
  imagePullSecrets:
  - name: "registry"
  initContainers:
  - command:
    - "etcdutl"
    - "snapshot"
    - "status"
    - "/data/etcd/member/snap/db"
    image: "bitnami/etcd:3.5.21"
    name: "old-data"
    securityContext:
      runAsUser: 1001
    volumeMounts:
    - mountPath: "/data/"
      name: "data"
      subPath: "restored-19690101-000000"
    - mountPath: "/tmp"
      name: "rollback-work"
  - command:
    - "ctl"
    - "migrate"
    - "fence"
    - "--dial-timeout=1m"
    - "--command-timeout=24h"
    - "--endpoints=https://store-1.store-peer.prod.svc:2382"
    - "--cacert=/tls/ca.crt"
    - "--cert=/tls/tls.crt"
    - "--key=/tls/tls.key"
    image: "kvorum:0.2.0"
    name: "fence"
    securityContext:
      runAsUser: 1001
    volumeMounts:
    - mountPath: "/tls"
      name: "rollback-tls"
    - mountPath: "/tmp"
      name: "rollback-work"
  - command:
    - "ctl"
    - "migrate"
    - "block-data"
    - "/data/restored-19690101-000000/etcd"
    image: "kvorum:0.2.0"
    name: "block"
    securityContext:
      runAsUser: 1001
    volumeMounts:
    - mountPath: "/data"
      name: "data"
    - mountPath: "/tmp"
      name: "rollback-work"
  - command:
    - "ctl"
    - "migrate"
    - "block-data"
    - "/data/etcd"
    image: "kvorum:0.2.0"
    name: "block-top"
    securityContext:
      runAsUser: 1001
    volumeMounts:
    - mountPath: "/data"
      name: "data"
    - mountPath: "/tmp"
      name: "rollback-work"
  - command:
    - "ctl"
    - "snapshot"
    - "save"
    - "/tmp/snapshot.db"
    - "--dial-timeout=1m"
    - "--command-timeout=24h"
    - "--endpoints=https://store-1.store-peer.prod.svc:2382"
    - "--cacert=/tls/ca.crt"
    - "--cert=/tls/tls.crt"
    - "--key=/tls/tls.key"
    image: "kvorum:0.2.0"
    name: "snapshot"
    securityContext:
      runAsUser: 1001
    volumeMounts:
    - mountPath: "/tls"
      name: "rollback-tls"
    - mountPath: "/tmp"
      name: "rollback-work"
  nodeName: "a"
  nodeSelector:
    disk: "fast"
  restartPolicy: "Never"
  securityContext:
    fsGroup: 1001
  tolerations:
  - key: "storage"
  volumes:
  - name: "data"
    persistentVolumeClaim:
      claimName: "data-etcd-2"
      readOnly: false
  - name: "rollback-tls"
    secret:
      secretName: "store-peer-bundle"
  - emptyDir: {}
    name: "rollback-work"
---
apiVersion: "v1"
kind: "Pod"
metadata:
  labels:
    kvorum.io/rollback: "store"
    kvorum.io/job-of: "store"
  name: "etcd-2-rollback-19700101-000001-replace"
  namespace: "prod"
spec:
  affinity:
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution: {}
  containers:
  - command:
    - "ctl"
    - "migrate"
    - "replace-data"
    - "/data/etcd"
    - "/data/restored-19690101-000000/etcd"
    - "/data/before-rollback-19700101-000001/etcd"
    - "--link"
    image: "kvorum:0.2.0"
    name: "link"
    securityContext:
      runAsUser: 1001
    volumeMounts:
    - mountPath: "/data"
      name: "data"
    - mountPath: "/tmp"
      name: "rollback-work"
  enableServiceLinks: false
  imagePullSecrets:
  - name: "registry"
  initContainers:
  - command:
    - "ctl"
    - "migrate"
    - "replace-data"
    - "/data/restored-19690101-000000/etcd"
    - "/data/rollback-19700101-000001/etcd"
    - "/data/before-rollback-19700101-000001/restored-19690101-000000/etcd"
    image: "kvorum:0.2.0"
    name: "replace"
    securityContext:
      runAsUser: 1001
    volumeMounts:
    - mountPath: "/data"
      name: "data"
    - mountPath: "/tmp"
      name: "rollback-work"
  nodeName: "a"
  nodeSelector:
    disk: "fast"
  restartPolicy: "Never"
  securityContext:
    fsGroup: 1001
  tolerations:
  - key: "storage"
  volumes:
  - name: "data"
    persistentVolumeClaim:
      claimName: "data-etcd-2"
      readOnly: false
  - name: "rollback-tls"
    secret:
      secretName: "store-peer-bundle"
  - emptyDir: {}
    name: "rollback-work"
