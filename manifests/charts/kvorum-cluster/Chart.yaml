apiVersion: v2
name: kvorum-cluster
description: One cluster of the etcd-compatible store Kvorum. It needs the operator, which the chart kvorum installs.
type: application
version: 0.1.0
appVersion: 0.1.0
keywords: [etcd, key-value]
