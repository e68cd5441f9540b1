# The manual as a site. `./kvorum docs` builds it.
site_name: Kvorum
site_description: An etcd-compatible key-value store and its Kubernetes operator
site_url: https://kvorum.github.io/kvorum/
site_dir: target/docs
hooks: [docs/mkdocs/hooks.py]
exclude_docs: |
  /mkdocs/*.py
  /mkdocs/*.sh
  /requirements.txt

# A warning fails the build.
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

# The site loads nothing from other hosts. So it has no web fonts, and no repo_url, with which the theme calls GitHub's API.
theme:
  name: material
  font: false
  logo: mkdocs/logo.svg
  favicon: mkdocs/logo.svg
  features:
    - content.code.copy
    - navigation.footer
    - navigation.indexes
    - navigation.sections
    - navigation.tabs
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      primary: white
      toggle: {icon: material/weather-night, name: Switch to dark mode}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      primary: black
      toggle: {icon: material/weather-sunny, name: Switch to light mode}
extra_css: [mkdocs/style.css]

plugins:
  - search:
      # Punctuation splits words, so "maxPause" finds spec.cutOver.maxPause.
      separator: '[\s\-,:;=()\[\]{}"/]+|\.(?!\d)'

markdown_extensions:
  - admonition
  - md_in_html
  - pymdownx.highlight:
      # The hooks find console blocks by this class.
      pygments_lang_class: true
  - pymdownx.superfences
  - sane_lists
  - toc:
      permalink: true
      # The same anchors as on GitHub.
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}

extra:
  repository: &repository https://github.com/kvorum/kvorum
  social:
    - {icon: fontawesome/brands/github, link: *repository, name: Source code}
  # Pages from outside docs, by their place on the site.
  included:
    changelog.md: CHANGELOG.md
    run/member.md: node/README.md
    run/operator-chart.md: manifests/charts/kvorum/README.md
    run/cluster-chart.md: manifests/charts/kvorum-cluster/README.md
    run/security-policy.md: SECURITY.md
    develop/contributing.md: CONTRIBUTING.md
    develop/localkube.md: e2e/localkube/README.md
    develop/suite.md: e2e/README.md
  # A search prefers the pages for users to these.
  ranked_lower: [changelog.md, decisions/, design/, develop/]

nav:
  - Home:
      - README.md
      - use/tour.md
      - On a Mac, or on kind: use/kind.md
      - concepts.md
      - run/support.md
      - changelog.md
  - Use:
      - use/README.md
      - Clients:
          - Applications: use/applications.md
          - use/http.md
          - Timeouts and retries: use/retries.md
          - use/console.md
      - Compared with etcd:
          - use/compatibility.md
          - use/walkthroughs.md
          - use/performance.md
          - use/kubernetes-load.md
  - Run:
      - run/README.md
      - Set up:
          - run/install.md
          - run/production.md
          - run/connect.md
          - run/images.md
          - run/sizing.md
          - Pods, Jobs and the Service: run/pods.md
          - GitOps: run/gitops.md
      - Migrate:
          - run/migration.md
          - run/cut-over.md
          - run/migration-rollback.md
          - From a snapshot: run/migration-offline.md
          - Without Kubernetes: run/migration-without-kubernetes.md
          - Promote a standby: run/standby.md
      - Secure:
          - run/threat-model.md
          - run/tls.md
          - Rotate a CA: run/ca-rotation.md
          - run/users.md
          - run/existing-users.md
          - Tenants: run/tenants.md
          - run/audit.md
          - Kubernetes permissions: run/permissions.md
          - run/network-policies.md
          - run/security.md
          - run/security-policy.md
      - Operate:
          - run/monitoring.md
          - run/membership.md
          - run/maintenance.md
          - run/upgrades.md
          - run/space.md
          - run/data.md
          - run/suspend.md
      - Back up and restore:
          - run/backups.md
          - run/destinations.md
          - run/azure.md
          - run/gcs.md
          - run/restore.md
          - run/undo.md
          - run/quorum-loss.md
          - run/drills.md
          - run/restore-cluster.md
          - run/forks.md
          - run/backups-ctl.md
      - Remove:
          - run/uninstall.md
      - Without Kubernetes:
          - run/without-kubernetes.md
          - run/discovery.md
          - run/proxy.md
  - Troubleshoot:
      - run/troubleshooting.md
      - Why is it Stalled?: run/stalled.md
      - run/runbooks.md
      - run/conditions.md
      - run/backup-conditions.md
      - Automatic repairs: run/failures.md
  - Reference:
      - Custom resources: run/resources.md
      - The operator's chart: run/operator-chart.md
      - A cluster's chart: run/cluster-chart.md
      - kubectl kvorum: run/kubectl.md
      - Ports, files and exit codes: run/member.md
      - run/flags.md
      - run/metrics.md
      - run/limits.md
      - run/deletions.md
  - Develop:
      - develop/README.md
      - develop/contributing.md
      - Internals:
          - develop/architecture.md
          - develop/threads.md
          - develop/operator.md
          - develop/stored-formats.md
          - develop/log-format.md
          - develop/snapshots.md
          - develop/watch-events.md
          - develop/health.md
          - develop/write-pacing.md
          - develop/holds-and-clock.md
          - develop/archive-format.md
          - develop/live-migration.md
      - Tests:
          - develop/testing.md
          - develop/suite.md
          - develop/localkube.md
          - develop/fuzzing.md
          - develop/faults.md
          - develop/operator-speed.md
          - develop/comparisons.md
          - develop/ordinary-day.md
          - develop/platform-day.md
          - develop/soak.md
          - develop/benchmarks.md
          - develop/workloads.md
          - develop/etcd-weaknesses.md
      - Maintain:
          - develop/releasing.md
          - develop/upgrading-grpc.md
  - Design:
      - design/README.md
      - design/consensus.md
      - design/storage.md
      - design/serving.md
      - design/tls-and-authentication.md
      - design/jvm.md
      - design/kubernetes.md
      - design/proxies-and-tools.md
      - design/tests-and-packaging.md
      - Decision records:
          - decisions/README.md
          - decisions/0001-own-raft-and-log.md
          - decisions/0002-deterministic-simulation.md
          - decisions/0003-backups-in-etcds-format.md
          - decisions/0004-quota-counts-retained-data.md
          - decisions/0005-no-statefulset.md
          - decisions/0006-observe-plan-act.md
          - decisions/0007-operator-runs-upstream-etcd.md
          - decisions/0008-corrupt-member-stops.md
          - decisions/0009-feature-level.md
          - decisions/0010-recovery-into-a-new-member.md
          - decisions/0011-real-control-plane.md
          - decisions/0012-state-outside-the-status.md
          - decisions/0013-defaults-in-the-crd.md
          - decisions/0014-independent-clusters.md
          - decisions/0015-write-backpressure.md
          - decisions/0016-history-by-revision.md
          - decisions/0017-one-memory-pool.md
          - decisions/0018-admin-port-and-users.md
          - decisions/0019-fencing-by-alarm.md
          - decisions/0020-one-writer-per-timeline.md
          - decisions/0021-the-store-records-its-ancestry.md
          - decisions/0022-members-compare-their-lineage.md
          - decisions/0023-closed-by-default.md
          - decisions/0024-silence-decides-nothing.md
