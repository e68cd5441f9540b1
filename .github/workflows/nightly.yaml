# Every test, with the long variants, fresh seeds and more data. A failure prints the seed that replays it.
name: nightly
on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  soak:
    name: ${{ matrix.tag }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - {tag: unit, minutes: 180}
          - {tag: store, minutes: 360}
          - {tag: tools, minutes: 90}
          - {tag: kubernetes, minutes: 360}
          - {tag: packaging, minutes: 60}
          - {tag: fuzz, minutes: 150}
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      options: --privileged --init
    timeout-minutes: ${{ matrix.minutes }}
    steps:
      - run: apt-get update -q && apt-get install -qy --no-install-recommends ca-certificates git python3-venv
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with: {distribution: temurin, java-version: "25", cache: maven}
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with: {go-version-file: e2e/go/etcd/go.mod, cache-dependency-path: "e2e/go/*/go.sum"}
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: {node-version: "22"}
      - if: matrix.tag == 'fuzz'
        uses: actions/cache/restore@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        with: {path: target/fuzz/corpus, key: "corpus-${{ github.run_id }}", restore-keys: corpus-}
      - run: ./kvorum test --soak ${{ matrix.tag }}
      - if: always() && matrix.tag == 'fuzz'
        uses: actions/cache/save@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        with: {path: target/fuzz/corpus, key: "corpus-${{ github.run_id }}"}
      - if: failure()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with: {name: "reports of ${{ matrix.tag }}", path: "**/target/*-reports"}
