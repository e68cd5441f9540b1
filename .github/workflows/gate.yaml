# Every check and every test, as `.ci/run` does on any machine.
name: gate
on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
permissions:
  contents: read
jobs:
  gate:
    runs-on: ubuntu-24.04
    # The tests unpack Debian's packages, and some need root.
    container:
      image: debian:12
      options: --privileged --init
    timeout-minutes: 60
    steps:
      - run: apt-get update -q && apt-get install -qy --no-install-recommends ca-certificates git
      - uses: actions/checkout@v4
      - uses: actions/setup-java@v4
        with: {distribution: temurin, java-version: "25", cache: maven}
      - uses: actions/setup-go@v5
        with: {go-version-file: e2e/suite/src/test/go/go.mod}
      - run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@v4
        with: {name: reports, path: "**/target/*-reports"}
