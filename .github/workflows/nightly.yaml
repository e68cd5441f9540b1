# Every test, also those that are too long for a slice of the gate, with fresh seeds and more data. A failure prints the seed that replays it.
name: nightly
on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
  workflow_call:
permissions:
  contents: read
jobs:
  soak:
    name: ${{ matrix.name }}
    strategy:
      fail-fast: false
      matrix:
        # GitHub ends a job after 360 minutes, so YearIT, PlatformDayIT and GuidesIT have their own.
        include:
          - {name: unit, arguments: --soak unit, minutes: 180}
          # Each class gets the number of CPUs that it does not have in the gate: eight instead of two, or two instead of eight.
          - {name: store, arguments: --soak store, minutes: 360}
          - {name: tools, arguments: --soak tools, minutes: 90}
          - {name: kubernetes, arguments: "--soak kubernetes -- '-Dit.test=*IT,!YearIT,!PlatformDayIT,!PlatformStepsIT,!GuidesIT'", minutes: 360}
          - {name: guides, arguments: "--soak 'GuidesIT#all*+migration'", minutes: 120}
          - {name: year, arguments: --soak YearIT, minutes: 210}
          - {name: platform, arguments: "--soak 'PlatformDayIT#withClusterAutoscaler'", minutes: 150}
          - {name: Karpenter, arguments: "--soak 'PlatformDayIT#withKarpenter'", minutes: 150}
          - {name: newest Kubernetes, arguments: "--soak --newest-kubernetes 'PlatformDayIT#withKarpenter' OperatorSmokeIT ApiIT", minutes: 180}
          # This also starts the arm64 images. The launcher gets qemu-user-static for that.
          - {name: packaging, arguments: --soak packaging, minutes: 90}
          - {name: fuzz, arguments: --soak fuzz, minutes: 150}
          # The gate runs this with all seeds. A contributor runs it with few.
          - {name: few seeds, arguments: "", minutes: 30}
    runs-on: ubuntu-24.04
    container:
      image: python:3.15-bookworm
      options: --privileged --init
    env:
      # Java takes the home directory from /etc/passwd. The actions must cache that one.
      HOME: /root
    timeout-minutes: ${{ matrix.minutes }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        # The last release is built from the history.
        with: {fetch-depth: 0}
      - run: .ci/prepare-container
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with: {distribution: temurin, java-version: "25", cache: maven}
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with: {go-version-file: e2e/go/etcd/go.mod, cache-dependency-path: "e2e/go/*/go.sum"}
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: {node-version: "26"}
      - if: matrix.name == 'fuzz'
        uses: actions/cache/restore@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        with: {path: target/fuzz/corpus, key: "corpus-${{ github.run_id }}", restore-keys: corpus-}
      - run: ./kvorum test ${{ matrix.arguments }}
      - if: always() && matrix.name == 'fuzz'
        uses: actions/cache/save@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        with: {path: target/fuzz/corpus, key: "corpus-${{ github.run_id }}"}
      - if: failure()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with: {name: "reports of ${{ matrix.name }}", path: "**/target/*-reports"}
