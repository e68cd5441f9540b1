apiVersion: kvorum.io/v1beta1
kind: StoreCluster
metadata: {name: demo, generation: 1}
spec: {}
status:
  observedGeneration: 1
  health: Stalled
  conditions:
    - {type: Ready, status: "False", reason: InvalidCertificates, message: Secret store-tls does not exist}
    - {type: Stalled, status: "True", reason: InvalidCertificates, message: Secret store-tls does not exist}
