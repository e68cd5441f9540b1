apiVersion: v2
name: kvorum
description: The Kvorum operator. It runs clusters of an etcd-compatible key-value store.
type: application
version: 0.1.0
appVersion: 0.1.0
keywords: [etcd, key-value, operator]
