# Fresh seeds, chaos and a siege, every night. A failure prints the seed that replays it.
name: soak
on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  soak:
    runs-on: ubuntu-24.04
    container:
      image: debian:12
      options: --privileged --init
    timeout-minutes: 360
    steps:
      - run: apt-get update -q && apt-get install -qy --no-install-recommends ca-certificates git
      - uses: actions/checkout@v4
      - uses: actions/setup-java@v4
        with: {distribution: temurin, java-version: "25", cache: maven}
      - uses: actions/setup-go@v5
        with: {go-version-file: e2e/suite/src/test/go/go.mod}
      - run: ./kvorum test --soak
      - if: failure()
        uses: actions/upload-artifact@v4
        with: {name: reports, path: "**/target/*-reports"}
