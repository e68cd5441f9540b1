# The operator's scenarios on a real Kubernetes, with the images of this commit.
name: kind
on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
permissions:
  contents: read
jobs:
  scenarios:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with: {distribution: temurin, java-version: "25", cache: maven}
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with: {go-version-file: e2e/go/etcd/go.mod, cache-dependency-path: "e2e/go/*/go.sum"}
      - uses: helm/kind-action@ef37e7f390d99f746eb8b610417061a60e82a6cc # v1.14.0
        with: {cluster_name: kind, config: e2e/suite/kind.yaml}
      - name: Build the images and load them
        run: |
          ./kvorum images --platform amd64
          for image in store operator; do
            kind load image-archive "target/images/$image-amd64.tar"
          done
      - run: ./kvorum test --kubernetes --power-off 'docker kill' --power-on 'docker start'
      - if: failure()
        run: kind export logs kind-logs
      - if: failure()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: reports of kind
          path: |
            e2e/suite/target/failsafe-reports
            kind-logs
