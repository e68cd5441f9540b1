# Kvorum's alerts, as a rule file of Prometheus. docs/run/monitoring.md says how to load them.
#
# Every series of a cluster has the labels `namespace` and `name`. Member series also have `pod`.
# `name!=""` leaves out other etcd servers, such as that of Kubernetes itself.
# `kvorum_cluster_in_service` is 0 while a cluster is bootstrapping, hibernated or paused. That suppresses critical alerts.
groups:
  - name: kvorum-clusters
    rules:
      # The operator reports these numbers, so this also fires when no Pod is left to scrape.
      - alert: KvorumNoQuorum
        expr: |
          max by (namespace, name) (kvorum_cluster_voters{state="ready"})
          < max by (namespace, name) (kvorum_cluster_quorum)
          unless on (namespace, name) kvorum_cluster_in_service == 0
          unless on (namespace, name) kvorum_cluster_condition{type="Available", status="Unknown"}
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The cluster has no quorum.
          description: '{{ $labels.namespace }}/{{ $labels.name }} cannot serve reads or writes. Ready voters: {{ $value }}.'
          runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumnoquorum

      - alert: KvorumWritesRejected
        expr: |
          max by (namespace, name, reason) (kvorum_cluster_condition{type="Available", reason=~"NoSpace|Corrupt"})
          unless on (namespace, name) kvorum_cluster_in_service == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The cluster is rejecting writes.
          description: '{{ $labels.namespace }}/{{ $labels.name }} has raised the alarm {{ $labels.reason }} and is rejecting writes.'
          runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumwritesrejected

      - alert: KvorumMemberMissing
        expr: |
          max by (namespace, name) (kvorum_cluster_voters{state=~"desired|listed"})
          - max by (namespace, name) (kvorum_cluster_voters{state="ready"}) > 0
          unless on (namespace, name) kvorum_cluster_in_service == 0
          unless on (namespace, name) kvorum_cluster_condition{type="Available", status="Unknown"}
        for: 20m
        labels: {severity: warning}
        annotations:
          summary: A member is missing.
          description: '{{ $labels.namespace }}/{{ $labels.name }} has had too few ready members for 20 minutes. Missing voters: {{ $value }}.'
          runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorummembermissing

      - alert: KvorumClusterStalled
        expr: |
          max by (namespace, name) (kvorum_cluster_condition{type="Stalled", status="True"})
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The cluster needs manual intervention.
          description: '{{ $labels.namespace }}/{{ $labels.name }} is stalled. The message of its Stalled condition says what to do.'
          runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumclusterstalled

      - alert: KvorumOperationStuck
        expr: |
          max by (namespace, name, type) (kvorum_cluster_change_seconds) > 1800
          unless on (namespace, name) kvorum_cluster_paused == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A change is taking too long.
          description: '{{ $labels.type }} has been in progress in {{ $labels.namespace }}/{{ $labels.name }} for {{ $value | humanizeDuration }}.'
          runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumoperationstuck

      - alert: KvorumClusterPaused
        expr: |
          max by (namespace, name) (kvorum_cluster_paused) == 1
        for: 1d
        labels: {severity: info}
        annotations:
          summary: The cluster has been paused for a day.
          description: '{{ $labels.namespace }}/{{ $labels.name }} gets no repairs, no new certificates and no critical alerts while it is paused.'
          runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumclusterpaused

      - alert: KvorumMembersShareNode
        expr: |
          max by (namespace, name) (kvorum_cluster_condition{type="Spread", reason="SharedNode"})
        for: 1h
        labels: {severity: info}
        annotations:
          summary: Several voters run on one node.
          description: 'Voters of {{ $labels.namespace }}/{{ $labels.name }} would fail together, and the operator has found no better node.'
          runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorummemberssharenode

      - alert: KvorumOneZoneHoldsQuorum
        expr: |
          max by (namespace, name) (kvorum_cluster_condition{type="Spread", reason="QuorumInOneZone"})
          and on (namespace, name) kvorum_cluster_voters{state="desired"} >= 3
        for: 1h
        labels: {severity: info}
        annotations:
          summary: The cluster would not survive the loss of a zone.
          description: 'Too many voters of {{ $labels.namespace }}/{{ $labels.name }} run in one zone. The cluster loses quorum if that zone fails.'
          runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumonezoneholdsquorum

      - alert: KvorumCertificateExpiring
        expr: |
          min by (namespace, name, plane) (kvorum_certificate_expiry_timestamp_seconds) - time() < 14 * 86400
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A member certificate expires soon.
          description: 'The {{ $labels.plane }} certificate of {{ $labels.namespace }}/{{ $labels.name }} {{ if gt $value 0.0 }}expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}.'
          runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumcertificateexpiring

      - alert: KvorumCertificateExpiring
        expr: |
          min by (namespace, name, plane) (kvorum_certificate_expiry_timestamp_seconds) - time() < 2 * 86400
          unless on (namespace, name) kvorum_cluster_in_service == 0
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: A member certificate expires soon.
          description: 'The {{ $labels.plane }} certificate of {{ $labels.namespace }}/{{ $labels.name }} {{ if gt $value 0.0 }}expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}.'
          runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumcertificateexpiring

  - name: kvorum-operator
    rules:
      - alert: KvorumOperatorDown
        expr: |
          absent(kvorum_operator_leader == 1)
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: No operator is running.
          description: 'No Kvorum operator is active, or Prometheus cannot scrape it. Clusters keep serving but are not repaired.'
          runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumoperatordown

      - alert: KvorumOperatorFailing
        expr: |
          sum by (namespace, name) (rate(kvorum_operator_reconcile_duration_seconds_count{result="success"}[5m])) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The operator keeps failing to reconcile a cluster.
          description: 'No reconciliation of {{ $labels.namespace }}/{{ $labels.name }} has succeeded for 10 minutes. Its status is out of date.'
          runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumoperatorfailing

  - name: kvorum-members
    rules:
      # The members report this, so this also fires while the operator is down.
      - alert: KvorumNoLeader
        expr: |
          max by (namespace, name) (etcd_server_has_leader{name!=""}) == 0
          unless on (namespace, name) kvorum_cluster_in_service == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No member has a leader.
          description: '{{ $labels.namespace }}/{{ $labels.name }} cannot serve writes or linearizable reads, because none of its members has a leader.'
          runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumnoleader

      - alert: KvorumMemberPartitioned
        expr: |
          max by (namespace, name, pod) (etcd_server_has_leader{name!=""}) == 0
          and on (namespace, name) etcd_server_has_leader == 1
          unless on (namespace, name) kvorum_cluster_in_service == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A member cannot reach the leader.
          description: 'Member {{ $labels.namespace }}/{{ $labels.pod }} has no leader, but other members have one.'
          runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorummemberpartitioned

      # By default the operator has replaced the member long before.
      - alert: KvorumMemberDegraded
        expr: |
          max by (namespace, name, pod) (kvorum_member_degraded{name!=""}) == 1
          unless on (namespace, name, pod) etcd_server_has_leader == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: A member is much slower than its peers.
          description: 'Member {{ $labels.namespace }}/{{ $labels.pod }} is degraded, and has not been replaced.'
          runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorummemberdegraded

      # Changes move the leader on purpose. One that starts and ends between two scrapes shows only in the counter.
      - alert: KvorumFrequentLeaderChanges
        expr: |
          max by (namespace, name) (increase(etcd_server_leader_changes_seen_total{name!=""}[15m])) >= 4
          unless on (namespace, name) max_over_time(kvorum_cluster_change_seconds[20m])
          unless on (namespace, name) increase(kvorum_operator_changes_total[20m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The leader is changing frequently.
          description: '{{ $labels.namespace }}/{{ $labels.name }} has changed its leader {{ $value | printf "%.0f" }} times in 15 minutes.'
          runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumfrequentleaderchanges

      # Only unary calls count, because a watch always ends with an error. The alert needs more than one call per second.
      - alert: KvorumRequestsFailing
        expr: |
          sum by (namespace, name) (rate(grpc_server_handled_total{
            name!="", grpc_type="unary", grpc_service=~"etcdserverpb.+",
            grpc_code=~"Unknown|Internal|Unavailable|DataLoss|DeadlineExceeded"}[5m]))
          /
          (sum by (namespace, name) (rate(grpc_server_handled_total{
            name!="", grpc_type="unary", grpc_service=~"etcdserverpb.+"}[5m])) > 1)
          > 0.01
          unless on (namespace, name) kvorum_cluster_in_service == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Client requests are failing.
          description: '{{ $value | humanizePercentage }} of the requests to {{ $labels.namespace }}/{{ $labels.name }} fail.'
          runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumrequestsfailing

      - alert: KvorumRequestsFailing
        expr: |
          sum by (namespace, name) (rate(grpc_server_handled_total{
            name!="", grpc_type="unary", grpc_service=~"etcdserverpb.+",
            grpc_code=~"Unknown|Internal|Unavailable|DataLoss|DeadlineExceeded"}[5m]))
          /
          (sum by (namespace, name) (rate(grpc_server_handled_total{
            name!="", grpc_type="unary", grpc_service=~"etcdserverpb.+"}[5m])) > 1)
          > 0.05
          unless on (namespace, name) kvorum_cluster_in_service == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Client requests are failing.
          description: '{{ $value | humanizePercentage }} of the requests to {{ $labels.namespace }}/{{ $labels.name }} fail.'
          runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumrequestsfailing

      - alert: KvorumOverloaded
        expr: |
          sum by (namespace, name) (rate(grpc_server_handled_total{
            name!="", grpc_type="unary", grpc_service=~"etcdserverpb.+", grpc_code="ResourceExhausted"}[5m])) > 0.1
          unless on (namespace, name) kvorum_cluster_condition{type="Available", reason="NoSpace"}
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The cluster is rejecting requests.
          description: '{{ $labels.namespace }}/{{ $labels.name }} rejects {{ $value | printf "%.1f" }} requests per second because it is overloaded or they are too large.'
          runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumoverloaded

      # A single election also fails some proposals, but they leave the window before the alert fires.
      - alert: KvorumProposalsFailing
        expr: |
          sum by (namespace, name, pod) (increase(etcd_server_proposals_failed_total{name!=""}[10m])) > 5
          unless on (namespace, name) kvorum_cluster_in_service == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Writes keep failing.
          description: 'Member {{ $labels.namespace }}/{{ $labels.pod }} failed to commit {{ $value | printf "%.0f" }} writes in 10 minutes.'
          runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumproposalsfailing

      - alert: KvorumReadsSlow
        expr: |
          histogram_quantile(0.99, sum by (namespace, name, pod, le) (
            rate(etcd_server_range_duration_seconds_bucket{name!="", success="true"}[5m])
          )) > 0.15
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Reads are slow.
          description: 'Member {{ $labels.namespace }}/{{ $labels.pod }} needs {{ $value | humanizeDuration }} for a read (99th percentile).'
          runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumreadsslow

      - alert: KvorumWritesSlow
        expr: |
          histogram_quantile(0.99, sum by (namespace, name, pod, le) (
            rate(kvorum_write_duration_seconds_bucket{name!=""}[5m])
          )) > 0.15
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Writes are slow.
          description: 'Member {{ $labels.namespace }}/{{ $labels.pod }} needs {{ $value | humanizeDuration }} for a write (99th percentile).'
          runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumwritesslow

      - alert: KvorumFsyncSlow
        expr: |
          histogram_quantile(0.99, sum by (namespace, name, pod, le) (
            rate(etcd_disk_wal_fsync_duration_seconds_bucket{name!=""}[5m])
          )) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: A member has a slow disk.
          description: 'Member {{ $labels.namespace }}/{{ $labels.pod }} needs {{ $value | humanizeDuration }} to sync its log (99th percentile).'
          runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumfsyncslow

      - alert: KvorumFsyncSlow
        expr: |
          histogram_quantile(0.99, sum by (namespace, name, pod, le) (
            rate(etcd_disk_wal_fsync_duration_seconds_bucket{name!=""}[5m])
          )) > 1
          unless on (namespace, name) kvorum_cluster_in_service == 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: A member has a slow disk.
          description: 'Member {{ $labels.namespace }}/{{ $labels.pod }} needs {{ $value | humanizeDuration }} to sync its log (99th percentile).'
          runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumfsyncslow

      - alert: KvorumApplySlow
        expr: |
          histogram_quantile(0.99, sum by (namespace, name, pod, le) (
            rate(etcd_disk_backend_commit_duration_seconds_bucket{name!=""}[5m])
          )) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: A member applies writes slowly.
          description: 'Member {{ $labels.namespace }}/{{ $labels.pod }} needs {{ $value | humanizeDuration }} to apply a batch to its database (99th percentile).'
          runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumapplyslow

      - alert: KvorumPeersSlow
        expr: |
          histogram_quantile(0.99, sum by (namespace, name, pod, le) (
            rate(etcd_network_peer_round_trip_time_seconds_bucket{name!=""}[5m])
          )) > 0.15
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Latency between members is high.
          description: 'Member {{ $labels.namespace }}/{{ $labels.pod }} waits {{ $value | humanizeDuration }} for responses from other members (99th percentile).'
          runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumpeersslow

  - name: kvorum-space
    rules:
      # The quota counts the size in use, not the size of the files.
      # The operator knows whether that is only history, which is compacted in time.
      - alert: KvorumQuotaNearlyFull
        expr: |
          max by (namespace, name) (
            etcd_mvcc_db_total_size_in_use_in_bytes{name!=""} / (etcd_server_quota_backend_bytes > 0)
          ) > 0.8
          unless on (namespace, name) kvorum_cluster_condition{type="SpaceAvailable", status="True"}
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The store is near its quota.
          description: '{{ $labels.namespace }}/{{ $labels.name }} uses {{ $value | humanizePercentage }} of its quota. At 100% it rejects writes. Raise spec.config.quotaBackendBytes if it is set, or else spec.storage.size.'
          runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumquotanearlyfull

      - alert: KvorumQuotaNearlyFull
        expr: |
          max by (namespace, name) (
            etcd_mvcc_db_total_size_in_use_in_bytes{name!=""} / (etcd_server_quota_backend_bytes > 0)
          ) > 0.95
          unless on (namespace, name) kvorum_cluster_condition{type="SpaceAvailable", status="True"}
          unless on (namespace, name) kvorum_cluster_in_service == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The store is near its quota.
          description: '{{ $labels.namespace }}/{{ $labels.name }} uses {{ $value | humanizePercentage }} of its quota. At 100% it rejects writes. Raise spec.config.quotaBackendBytes if it is set, or else spec.storage.size.'
          runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumquotanearlyfull

      - alert: KvorumStoreGrowingFast
        expr: |
          max by (namespace, name) (
            predict_linear(kvorum_live_bytes{name!=""}[4h], 4 * 3600)
            or predict_linear(etcd_mvcc_db_total_size_in_use_in_bytes{name!=""}[4h], 4 * 3600)
          )
          > min by (namespace, name) (etcd_server_quota_backend_bytes > 0)
        for: 30m
        labels: {severity: info}
        annotations:
          summary: The store is growing fast.
          description: '{{ $labels.namespace }}/{{ $labels.name }} will reach its quota within four hours at the current rate.'
          runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumstoregrowingfast

      # The kubelet's metric is used for a member that reports none: upstream etcd, or one that has stopped.
      # A member's claim has the name of its Pod.
      - alert: KvorumVolumeNearlyFull
        expr: |
          (
            min by (namespace, name, pod) (kvorum_volume_available_bytes{name!=""} / kvorum_volume_size_bytes)
            or on (namespace, pod)
            min by (namespace, pod) (label_replace(
              kubelet_volume_stats_available_bytes / kubelet_volume_stats_capacity_bytes,
              "pod", "$1", "persistentvolumeclaim", "(.+)"
            ))
            * on (namespace, pod) group_left (name)
            group by (namespace, name, pod) (up and on (namespace, name) kvorum_cluster_quorum)
          ) < 0.2
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The volume of a member is nearly full.
          description: 'Member {{ $labels.namespace }}/{{ $labels.pod }} has {{ $value | humanizePercentage }} of its volume free. The store rejects writes when it is full. Raise spec.storage.size.'
          runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumvolumenearlyfull

      - alert: KvorumVolumeNearlyFull
        expr: |
          (
            min by (namespace, name, pod) (kvorum_volume_available_bytes{name!=""} / kvorum_volume_size_bytes)
            or on (namespace, pod)
            min by (namespace, pod) (label_replace(
              kubelet_volume_stats_available_bytes / kubelet_volume_stats_capacity_bytes,
              "pod", "$1", "persistentvolumeclaim", "(.+)"
            ))
            * on (namespace, pod) group_left (name)
            group by (namespace, name, pod) (up and on (namespace, name) kvorum_cluster_quorum)
          ) < 0.05
          unless on (namespace, name) kvorum_cluster_in_service == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The volume of a member is nearly full.
          description: 'Member {{ $labels.namespace }}/{{ $labels.pod }} has {{ $value | humanizePercentage }} of its volume free. The store rejects writes when it is full. Raise spec.storage.size.'
          runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumvolumenearlyfull

      # A new member fills its volume fast at first, so more than half must be used.
      - alert: KvorumVolumeFillingUp
        expr: |
          min by (namespace, name, pod) (kvorum_volume_available_bytes{name!=""} / kvorum_volume_size_bytes) < 0.5
          and on (namespace, name, pod) predict_linear(kvorum_volume_available_bytes[6h], 24 * 3600) < 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: The volume of a member will be full within a day.
          description: 'Member {{ $labels.namespace }}/{{ $labels.pod }} has {{ $value | humanizePercentage }} of its volume free, and will have none within a day at the rate of the last six hours.'
          runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumvolumefillingup

  - name: kvorum-backups
    rules:
      - alert: KvorumBackupFailing
        expr: |
          max by (namespace, name, schedule) (kvorum_backup_ready) == 0
          unless on (namespace, name) kvorum_cluster_in_service == 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: A backup schedule is not ready.
          description: 'StoreBackupSchedule {{ $labels.namespace }}/{{ $labels.schedule }} has not been ready for 30 minutes, so recent writes may be in no backup. Its condition Ready says why.'
          runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumbackupfailing

      - alert: KvorumBackupOverdue
        expr: |
          time() - min by (namespace, name, schedule) (kvorum_backup_due_timestamp_seconds{type!="Verified"}) > 3600
          unless on (namespace, name) kvorum_cluster_in_service == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: A backup is more than an hour late.
          description: 'A backup of {{ $labels.namespace }}/{{ $labels.name }} by the schedule {{ $labels.schedule }} was due {{ $value | humanizeDuration }} ago. A restore would lose all writes since the last backup.'
          runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumbackupoverdue

      - alert: KvorumBackupNotVerified
        expr: |
          time() - min by (namespace, name, schedule) (kvorum_backup_due_timestamp_seconds{type="Verified"}) > 6 * 3600
          unless on (namespace, name) kvorum_cluster_in_service == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The backups of a cluster have not been verified.
          description: 'The verification of {{ $labels.namespace }}/{{ $labels.name }} by the schedule {{ $labels.schedule }} was due {{ $value | humanizeDuration }} ago.'
          runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumbackupnotverified

      # The schedule repairs this with a new full backup, so the other alerts may stay silent.
      - alert: KvorumBackupDamaged
        expr: sum by (namespace, name, schedule, reason) (increase(kvorum_backup_failures_total{reason!="Other"}[12h])) > 0
        labels: {severity: warning}
        annotations:
          summary: A backup was damaged, or differed from the cluster.
          description: 'A run of the schedule {{ $labels.namespace }}/{{ $labels.schedule }} failed with {{ $labels.reason }} in the last 12 hours.'
          runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumbackupdamaged
