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
    name: Kubernetes ${{ matrix.kubernetes }}
    strategy:
      fail-fast: false
      matrix:
        # The oldest and the newest version of docs/run/support.md. Each image needs the release of kind that it was built for.
        include:
          - {kubernetes: v1.30.13, kind: v0.29.0, digest: "sha256:397209b3d947d154f6641f2d0ce8d473732bd91c87d9575ade99049aa33cd648"}
          - {kubernetes: v1.37.0, kind: v0.33.0, digest: "sha256:a1ed56cfb0e7b93589bdf97c8cd566405a265939e3620fc4f5de89adff580ae5"}
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with: {distribution: temurin, java-version: "25", cache: maven}
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with: {go-version-file: e2e/go/etcd/go.mod, cache-dependency-path: "e2e/go/*/go.sum"}
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: {node-version: "26"}
      - uses: actions/setup-python@a309ff8b426b58ec0e2a45f0f869d46889d02405 # v6.2.0
        with: {python-version-file: .python-version}
      - uses: helm/kind-action@ef37e7f390d99f746eb8b610417061a60e82a6cc # v1.14.0
        with:
          cluster_name: kind
          config: e2e/kubernetes/kind.yaml
          version: ${{ matrix.kind }}
          node_image: kindest/node:${{ matrix.kubernetes }}@${{ matrix.digest }}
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
          name: reports of kind with ${{ matrix.kubernetes }}
          path: |
            e2e/kubernetes/target/failsafe-reports
            kind-logs
