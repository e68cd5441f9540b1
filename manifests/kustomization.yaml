apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - namespace.yaml
  - charts/kvorum/files/crds/storebackups.kvorum.io.yaml
  - charts/kvorum/files/crds/storebackupschedules.kvorum.io.yaml
  - charts/kvorum/files/crds/storeclusters.kvorum.io.yaml
  - charts/kvorum/files/crds/storemembers.kvorum.io.yaml
  - charts/kvorum/files/crds/storeoperations.kvorum.io.yaml
  - charts/kvorum/files/crds/storestates.kvorum.io.yaml
  - charts/kvorum/files/crds/storeusers.kvorum.io.yaml
  - rbac.yaml
  - operator.yaml
