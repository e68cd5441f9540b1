apiVersion: kvorum.io/v1alpha1
kind: StoreCluster
metadata: {name: demo, generation: 1}
spec: {version: 0.1.0}
status:
  observedGeneration: 1
  verdict: Stalled
  conditions:
    - {type: Ready, status: "False", reason: Certificates, message: Secret store-tls does not exist}
    - {type: Stalled, status: "True", reason: Certificates, message: Secret store-tls does not exist}
