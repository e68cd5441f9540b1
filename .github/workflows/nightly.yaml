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
          - {tag: packaging, minutes: 45}
          - {tag: fuzz, minutes: 150}
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      options: --privileged --init
    timeout-minutes: ${{ matrix.minutes }}
    steps:
      - run: apt-get update -q && apt-get install -qy --no-install-recommends ca-certificates git
      - uses: actions/checkout@v4
      - uses: actions/setup-java@v4
        with: {distribution: temurin, java-version: "25", cache: maven}
      - uses: actions/setup-go@v5
        with: {go-version-file: e2e/go/etcd/go.mod, cache-dependency-path: "e2e/go/*/go.sum"}
      - uses: actions/setup-node@v4
        with: {node-version: "22"}
      - if: matrix.tag == 'fuzz'
        uses: actions/cache/restore@v4
        with: {path: target/fuzz/corpus, key: "corpus-${{ github.run_id }}", restore-keys: corpus-}
      - run: ./kvorum test --soak ${{ matrix.tag }}
      - if: always() && matrix.tag == 'fuzz'
        uses: actions/cache/save@v4
        with: {path: target/fuzz/corpus, key: "corpus-${{ github.run_id }}"}
      - if: failure()
        uses: actions/upload-artifact@v4
        with: {name: "reports of ${{ matrix.tag }}", path: "**/target/*-reports"}
