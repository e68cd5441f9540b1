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
    container: python:3.15-bookworm
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - run: ./kvorum docs

  gate:
    name: ${{ matrix.command }}
    strategy:
      fail-fast: false
      matrix:
        # The limits only end a job that hangs. They allow for two cores and empty caches.
        include:
          - {command: check, minutes: 30}
          - {command: test, minutes: 30}
          - {command: test --integration unit, minutes: 45}
          - {command: test --integration store, minutes: 90}
          - {command: test --integration tools, minutes: 60}
          - {command: test --integration kubernetes, minutes: 90}
          - {command: test --integration packaging, minutes: 60}
    runs-on: ubuntu-24.04
    # This is Debian 12 with Python and Git. The tests unpack Debian's packages, and some need root.
    container:
      image: python:3.15-bookworm
      options: --privileged --init
    env:
      # Java takes the home directory from /etc/passwd. The actions must cache that one.
      HOME: /root
      KVORUM_SEEDS: all
    timeout-minutes: ${{ matrix.minutes }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        # The last release is built from the history, and the number of commits chooses the slice.
        with: {fetch-depth: 0}
      - run: .ci/prepare-container
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with: {distribution: temurin, java-version: "25", cache: maven}
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with: {go-version-file: e2e/go/etcd/go.mod, cache-dependency-path: "e2e/go/*/go.sum"}
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: {node-version: "26"}
      - run: ./kvorum ${{ matrix.command }}
      - if: failure()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with: {name: "reports of ${{ matrix.command }}", path: "**/target/*-reports"}
