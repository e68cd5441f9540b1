apiVersion: v2
name: kvorum-cluster
description: One cluster of the etcd-compatible store Kvorum. It needs the operator, which the chart kvorum installs.
type: application
version: 0.2.0
appVersion: 0.2.0
keywords: [etcd, key-value]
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
