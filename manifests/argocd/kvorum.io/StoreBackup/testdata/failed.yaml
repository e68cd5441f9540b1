apiVersion: kvorum.io/v1beta1
kind: StoreBackup
metadata: {name: demo, generation: 1}
status:
  conditions:
    - {type: Ready, status: "False", observedGeneration: 1, reason: AccessDenied, message: check Secret s3}
    - {type: Stalled, status: "True", observedGeneration: 1, reason: AccessDenied, message: check Secret s3}
