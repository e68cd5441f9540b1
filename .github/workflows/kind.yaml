# The operator's scenarios on a real Kubernetes, with the images of this commit.
name: kind
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  scenarios:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-java@v4
        with: {distribution: temurin, java-version: "25", cache: maven}
      - uses: helm/kind-action@v1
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
        uses: actions/upload-artifact@v4
        with:
          name: reports
          path: |
            e2e/suite/target/failsafe-reports
            kind-logs
