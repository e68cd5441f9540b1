# What `.ci/run` does on one machine, with its parts side by side.
name: gate
on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
permissions:
  contents: read
jobs:
  docs:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - run: ./kvorum docs

  gate:
    name: ${{ matrix.command }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - {command: check, minutes: 15}
          - {command: test, minutes: 15}
          - {command: test --integration unit, minutes: 20}
          - {command: test --integration store, minutes: 45}
          - {command: test --integration tools, minutes: 30}
          - {command: test --integration kubernetes, minutes: 45}
          - {command: test --integration packaging, minutes: 30}
    runs-on: ubuntu-24.04
    # The tests unpack Debian's packages, and some need root.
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
      - run: ./kvorum ${{ matrix.command }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with: {name: "reports of ${{ matrix.command }}", path: "**/target/*-reports"}
