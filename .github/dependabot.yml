# Each ecosystem gets one pull request a week for its minor updates. The cooldown gives a bad release time to be withdrawn.
version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule: {interval: weekly}
    cooldown: {default-days: 7}
    commit-message: {prefix: build}
    groups:
      # The member uses their internals, so these updates need a review of their own.
      grpc: {patterns: ["io.grpc:*", "io.netty:*"]}
      # Each release of the operator SDK is built for one release of fabric8.
      kubernetes: {patterns: ["io.fabric8:*", "io.javaoperatorsdk:*"]}
      libraries: {update-types: [minor, patch]}

  - package-ecosystem: gomod
    # Not controlplane: its `replace` lines must change together with Kubernetes, as docs/develop/testing.md describes.
    directories: [/e2e/go/etcd, /e2e/go/gcs, /e2e/go/kubernetes]
    schedule: {interval: weekly}
    cooldown: {default-days: 7}
    commit-message: {prefix: e2e}
    groups:
      go: {update-types: [minor, patch]}
    ignore:
      # The reference must be the minor version that members follow.
      - {dependency-name: "go.etcd.io/*", update-types: ["version-update:semver-minor"]}

  # The bundle is checked in. Add the result of `npm run build` to the pull request.
  - package-ecosystem: npm
    directories: ["/*/console/web"]
    schedule: {interval: weekly}
    cooldown: {default-days: 7}
    commit-message: {prefix: console}
    groups:
      console: {update-types: [minor, patch]}

  - package-ecosystem: pip
    directory: /docs
    schedule: {interval: weekly}
    cooldown: {default-days: 7}
    commit-message: {prefix: docs}
    groups:
      site: {update-types: [minor, patch]}

  - package-ecosystem: pip
    directories: [/e2e/python, /e2e/checks]
    schedule: {interval: weekly}
    cooldown: {default-days: 7}
    commit-message: {prefix: e2e}
    groups:
      python: {update-types: [minor, patch]}

  - package-ecosystem: npm
    directory: /e2e/node
    schedule: {interval: weekly}
    cooldown: {default-days: 7}
    commit-message: {prefix: e2e}
    groups:
      node: {update-types: [minor, patch]}

  - package-ecosystem: npm
    directory: /e2e/azurite
    schedule: {interval: weekly}
    cooldown: {default-days: 7}
    commit-message: {prefix: e2e}
    groups:
      azurite: {update-types: [minor, patch]}

  - package-ecosystem: github-actions
    directory: /
    schedule: {interval: weekly}
    cooldown: {default-days: 7}
    commit-message: {prefix: ci}
    groups:
      actions: {update-types: [minor, patch]}
