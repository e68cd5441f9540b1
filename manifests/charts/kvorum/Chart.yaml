apiVersion: v2
name: kvorum
description: The Kvorum operator. It runs clusters of an etcd-compatible key-value store.
type: application
version: 0.2.0
appVersion: 0.2.0
keywords: [etcd, key-value, operator]
kubeVersion: ">=1.30.0-0"
home: https://github.com/kvorum/kvorum
icon: https://raw.githubusercontent.com/kvorum/kvorum/main/docs/mkdocs/logo.svg
sources: [https://github.com/kvorum/kvorum]
annotations:
  artifacthub.io/category: database
  artifacthub.io/license: Apache-2.0
  artifacthub.io/links: |
    - {name: Documentation, url: "https://github.com/kvorum/kvorum/tree/main/docs"}
    - {name: support, url: "https://github.com/kvorum/kvorum/issues"}
  artifacthub.io/images: |
    - name: store
      image: ghcr.io/kvorum/store:0.2.0
      platforms: [linux/amd64, linux/arm64]
    - name: operator
      image: ghcr.io/kvorum/operator:0.2.0
      platforms: [linux/amd64, linux/arm64]
  artifacthub.io/operator: "true"
  artifacthub.io/operatorCapabilities: Deep Insights
  artifacthub.io/crds: |
    - {kind: StoreCluster, version: v1beta1, name: storeclusters.kvorum.io, displayName: StoreCluster,
      description: A cluster of the store}
    - {kind: StoreUser, version: v1beta1, name: storeusers.kvorum.io, displayName: StoreUser,
      description: A user with its permissions and credentials}
    - {kind: StoreBackup, version: v1beta1, name: storebackups.kvorum.io, displayName: StoreBackup,
      description: One backup}
    - {kind: StoreBackupSchedule, version: v1beta1, name: storebackupschedules.kvorum.io, displayName: StoreBackupSchedule,
      description: Regular backups and their retention}
    - {kind: StoreOperation, version: v1beta1, name: storeoperations.kvorum.io, displayName: StoreOperation,
      description: A one-time action such as a restore}
    - {kind: StoreMember, version: v1beta1, name: storemembers.kvorum.io, displayName: StoreMember,
      description: The operator's record of a member}
    - {kind: StoreState, version: v1beta1, name: storestates.kvorum.io, displayName: StoreState,
      description: The operator's record of a cluster}
  artifacthub.io/crdsExamples: |
    - {apiVersion: kvorum.io/v1beta1, kind: StoreCluster, metadata: {name: demo}, spec: {replicas: 3}}
