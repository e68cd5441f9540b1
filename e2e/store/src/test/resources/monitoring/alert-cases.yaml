# Cases for `promtool test rules`; AlertsIT runs them. Series have a sample each minute.
#
# A case has clusters that raise an alert and clusters that nearly do; their names say what is the matter.
# Each expectation lists all alerts that fire at that time.
rule_files: [../../../../../../manifests/charts/kvorum/files/alerts.yaml]
tests:
  - name: no quorum, with no Pod left to scrape
    interval: 1m
    input_series:
      - {series: 'kvorum_cluster_voters{namespace="a", name="gone", state="ready"}', values: '3x4 0x25'}
      - {series: 'kvorum_cluster_voters{namespace="a", name="gone", state="desired"}', values: '3x30'}
      - {series: 'kvorum_cluster_quorum{namespace="a", name="gone"}', values: '2x30'}
      - {series: 'kvorum_cluster_in_service{namespace="a", name="gone"}', values: '1x30'}
      - {series: 'etcd_server_has_leader{namespace="a", name="gone", pod="gone-1"}', values: '1x4 stale'}
    promql_expr_test:
      - eval_time: 5m
        expr: &firing 'count by (alertname, severity, name) (ALERTS{alertstate="firing", namespace!=""})'
        exp_samples: []
      - eval_time: 6m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="KvorumNoQuorum", severity="critical", name="gone"}', value: 1}
    alert_rule_test:
      - eval_time: 6m
        alertname: KvorumNoQuorum
        exp_alerts:
          - exp_labels: {severity: critical, namespace: a, name: gone}
            exp_annotations:
              summary: The cluster has no quorum.
              description: 'a/gone cannot serve reads or writes. Ready voters: 0.'
              runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumnoquorum

  - name: no quorum, and what only looks like it
    interval: 1m
    input_series:
      - {series: 'kvorum_cluster_voters{namespace="a", name="one-left", state="ready"}', values: '1x30'}
      - {series: 'kvorum_cluster_voters{namespace="a", name="one-left", state="desired"}', values: '3x30'}
      - {series: 'kvorum_cluster_quorum{namespace="a", name="one-left"}', values: '2x30'}
      - {series: 'kvorum_cluster_voters{namespace="a", name="two-left", state="ready"}', values: '2x30'}
      - {series: 'kvorum_cluster_voters{namespace="a", name="two-left", state="desired"}', values: '3x30'}
      - {series: 'kvorum_cluster_quorum{namespace="a", name="two-left"}', values: '2x30'}
      - {series: 'kvorum_cluster_voters{namespace="a", name="election", state="ready"}', values: '3x8 0 3x20'}
      - {series: 'kvorum_cluster_voters{namespace="a", name="election", state="desired"}', values: '3x30'}
      - {series: 'kvorum_cluster_quorum{namespace="a", name="election"}', values: '2x30'}
      - {series: 'kvorum_cluster_voters{namespace="a", name="asleep", state="ready"}', values: '0x30'}
      - {series: 'kvorum_cluster_voters{namespace="a", name="asleep", state="desired"}', values: '0x30'}
      - {series: 'kvorum_cluster_quorum{namespace="a", name="asleep"}', values: '2x30'}
      - {series: 'kvorum_cluster_in_service{namespace="a", name="asleep"}', values: '0x30'}
      - {series: 'kvorum_cluster_voters{namespace="a", name="forming", state="ready"}', values: '0x30'}
      - {series: 'kvorum_cluster_voters{namespace="a", name="forming", state="desired"}', values: '3x30'}
      - {series: 'kvorum_cluster_quorum{namespace="a", name="forming"}', values: '2x30'}
      - {series: 'kvorum_cluster_in_service{namespace="a", name="forming"}', values: '0x30'}
      - {series: 'kvorum_cluster_voters{namespace="a", name="out-of-reach", state="ready"}', values: '0x30'}
      - {series: 'kvorum_cluster_voters{namespace="a", name="out-of-reach", state="desired"}', values: '3x30'}
      - {series: 'kvorum_cluster_quorum{namespace="a", name="out-of-reach"}', values: '2x30'}
      - {series: 'kvorum_cluster_condition{namespace="a", name="out-of-reach", type="Available", status="Unknown"}', values: '1x30'}
    promql_expr_test:
      - eval_time: 9m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="KvorumNoQuorum", severity="critical", name="one-left"}', value: 1}
      - eval_time: 25m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="KvorumNoQuorum", severity="critical", name="one-left"}', value: 1}
          - {labels: '{alertname="KvorumMemberMissing", severity="warning", name="one-left"}', value: 1}
          - {labels: '{alertname="KvorumMemberMissing", severity="warning", name="two-left"}', value: 1}

  - name: a member is missing
    interval: 1m
    input_series:
      - {series: 'kvorum_cluster_voters{namespace="a", name="short", state="ready"}', values: '2x30'}
      - {series: 'kvorum_cluster_voters{namespace="a", name="short", state="desired"}', values: '3x30'}
      - {series: 'kvorum_cluster_quorum{namespace="a", name="short"}', values: '2x30'}
      - {series: 'kvorum_cluster_voters{namespace="a", name="replaced", state="ready"}', values: '2x15 3x15'}
      - {series: 'kvorum_cluster_voters{namespace="a", name="replaced", state="desired"}', values: '3x30'}
      - {series: 'kvorum_cluster_quorum{namespace="a", name="replaced"}', values: '2x30'}
      - {series: 'kvorum_cluster_voters{namespace="a", name="shrinking", state="ready"}', values: '3x30'}
      - {series: 'kvorum_cluster_voters{namespace="a", name="shrinking", state="desired"}', values: '3x30'}
      - {series: 'kvorum_cluster_quorum{namespace="a", name="shrinking"}', values: '2x30'}
      - {series: 'kvorum_cluster_voters{namespace="a", name="shrinking", state="listed"}', values: '4x30'}
    promql_expr_test:
      - {eval_time: 19m, expr: *firing, exp_samples: []}
      - eval_time: 21m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="KvorumMemberMissing", severity="warning", name="short"}', value: 1}
          - {labels: '{alertname="KvorumMemberMissing", severity="warning", name="shrinking"}', value: 1}
    alert_rule_test:
      - eval_time: 21m
        alertname: KvorumMemberMissing
        exp_alerts:
          - exp_labels: {severity: warning, namespace: a, name: short}
            exp_annotations:
              summary: A member is missing.
              description: 'a/short has had too few ready members for 20 minutes. Missing voters: 1.'
              runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorummembermissing
          - exp_labels: {severity: warning, namespace: a, name: shrinking}
            exp_annotations:
              summary: A member is missing.
              description: 'a/shrinking has had too few ready members for 20 minutes. Missing voters: 1.'
              runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorummembermissing

  - name: another operator takes over, and the alert stays
    interval: 1m
    input_series:
      - {series: 'kvorum_cluster_voters{namespace="a", name="down", state="ready", instance="old"}', values: '0x4 stale'}
      - {series: 'kvorum_cluster_quorum{namespace="a", name="down", instance="old"}', values: '2x4 stale'}
      - {series: 'kvorum_cluster_voters{namespace="a", name="down", state="ready", instance="new"}', values: '_x4 0x9'}
      - {series: 'kvorum_cluster_quorum{namespace="a", name="down", instance="new"}', values: '_x4 2x9'}
    promql_expr_test:
      - eval_time: 4m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="KvorumNoQuorum", severity="critical", name="down"}', value: 1}
      - eval_time: 5m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="KvorumNoQuorum", severity="critical", name="down"}', value: 1}

  - name: conditions
    interval: 1m
    input_series:
      - {series: 'kvorum_cluster_condition{namespace="a", name="full", type="Available", status="False", reason="NoSpace"}', values: '1x30'}
      - {series: 'grpc_server_handled_total{namespace="a", name="full", grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_code="ResourceExhausted"}', values: '0+600x30'}
      - {series: 'kvorum_cluster_condition{namespace="a", name="paused", type="Available", status="False", reason="NoSpace"}', values: '1x30'}
      - {series: 'kvorum_cluster_in_service{namespace="a", name="paused"}', values: '0x30'}
      - {series: 'kvorum_cluster_condition{namespace="a", name="serving", type="Available", status="True", reason="QuorumAvailable"}', values: '1x30'}
      - {series: 'kvorum_cluster_condition{namespace="a", name="stalled", type="Stalled", status="True"}', values: '1x30'}
      - {series: 'kvorum_cluster_condition{namespace="a", name="fixed", type="Stalled", status="True"}', values: '1x8 stale'}
      - {series: 'kvorum_cluster_condition{namespace="a", name="overdue", type="Stalled", status="True"}', values: '_x13 1x17'}
      - {series: 'kvorum_cluster_condition{namespace="a", name="typo", type="Stalled", status="True"}', values: '_x15 1'}
      - {series: 'kvorum_cluster_condition{namespace="a", name="serving", type="Stalled", status="False"}', values: '1x30'}
    promql_expr_test:
      - eval_time: 15m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="KvorumWritesRejected", severity="critical", name="full"}', value: 1}
          - {labels: '{alertname="KvorumClusterStalled", severity="warning", name="stalled"}', value: 1}
          - {labels: '{alertname="KvorumClusterStalled", severity="warning", name="overdue"}', value: 1}

  - name: changes
    interval: 1m
    input_series:
      - {series: 'kvorum_cluster_change_seconds{namespace="a", name="stuck", type="AddMember"}', values: '0+60x40'}
      - {series: 'kvorum_cluster_change_seconds{namespace="a", name="one-after-another", type="UpdateMember"}', values: '0+60x20 0+60x20'}
      - {series: 'kvorum_cluster_change_seconds{namespace="a", name="paused", type="AddMember"}', values: '0+60x40'}
      - {series: 'kvorum_cluster_paused{namespace="a", name="paused"}', values: '1x1500'}
      - {series: 'kvorum_cluster_paused{namespace="a", name="resumed"}', values: '1x1400 0x100'}
    promql_expr_test:
      - {eval_time: 30m, expr: *firing, exp_samples: []}
      - eval_time: 40m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="KvorumOperationStuck", severity="warning", name="stuck"}', value: 1}
      - eval_time: 24h1m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="KvorumClusterPaused", severity="info", name="paused"}', value: 1}

  - name: zones
    interval: 1m
    input_series:
      - {series: 'kvorum_cluster_condition{namespace="a", name="crowded", type="Spread", reason="QuorumInOneZone"}', values: '1x70'}
      - {series: 'kvorum_cluster_voters{namespace="a", name="crowded", state="desired"}', values: '3x70'}
      - {series: 'kvorum_cluster_condition{namespace="a", name="shared", type="Spread", reason="SharedNode"}', values: '1x70'}
      - {series: 'kvorum_cluster_voters{namespace="a", name="shared", state="desired"}', values: '3x70'}
      - {series: 'kvorum_cluster_condition{namespace="a", name="single", type="Spread", reason="QuorumInOneZone"}', values: '1x70'}
      - {series: 'kvorum_cluster_voters{namespace="a", name="single", state="desired"}', values: '1x70'}
    promql_expr_test:
      - eval_time: 65m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="KvorumOneZoneHoldsQuorum", severity="info", name="crowded"}', value: 1}
          - {labels: '{alertname="KvorumMembersShareNode", severity="info", name="shared"}', value: 1}

  - name: a certificate expires
    interval: 1m
    input_series:
      - {series: 'kvorum_certificate_expiry_timestamp_seconds{namespace="a", name="in-13-days", plane="client"}', values: '1124400x30'}
      - {series: 'kvorum_certificate_expiry_timestamp_seconds{namespace="a", name="in-13-days", plane="peer"}', values: '5184000x30'}
      - {series: 'kvorum_certificate_expiry_timestamp_seconds{namespace="a", name="in-15-days", plane="peer"}', values: '1296000x30'}
      - {series: 'kvorum_certificate_expiry_timestamp_seconds{namespace="a", name="expired", plane="peer"}', values: '0x30'}
    promql_expr_test:
      - eval_time: 20m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="KvorumCertificateExpiring", severity="warning", name="in-13-days"}', value: 1}
          - {labels: '{alertname="KvorumCertificateExpiring", severity="warning", name="expired"}', value: 1}
          - {labels: '{alertname="KvorumCertificateExpiring", severity="critical", name="expired"}', value: 1}
    alert_rule_test:
      - eval_time: 20m
        alertname: KvorumCertificateExpiring
        exp_alerts:
          - exp_labels: {severity: warning, namespace: a, name: in-13-days, plane: client}
            exp_annotations:
              summary: A member certificate expires soon.
              description: 'The client certificate of a/in-13-days expires in 13d 0h 0m 0s.'
              runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumcertificateexpiring
          - exp_labels: {severity: warning, namespace: a, name: expired, plane: peer}
            exp_annotations:
              summary: A member certificate expires soon.
              description: 'The peer certificate of a/expired has expired.'
              runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumcertificateexpiring
          - exp_labels: {severity: critical, namespace: a, name: expired, plane: peer}
            exp_annotations:
              summary: A member certificate expires soon.
              description: 'The peer certificate of a/expired has expired.'
              runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumcertificateexpiring

  - name: the operator fails at a cluster
    interval: 1m
    input_series:
      - {series: 'kvorum_operator_reconcile_duration_seconds_count{namespace="a", name="failing", result="success"}', values: '7x30'}
      - {series: 'kvorum_operator_reconcile_duration_seconds_count{namespace="a", name="failing", result="error"}', values: '0+2x30'}
      - {series: 'kvorum_operator_reconcile_duration_seconds_count{namespace="a", name="now-and-then", result="success"}', values: '0+12x30'}
      - {series: 'kvorum_operator_reconcile_duration_seconds_count{namespace="a", name="now-and-then", result="error"}', values: '0+2x30'}
    promql_expr_test:
      - eval_time: 15m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="KvorumOperatorFailing", severity="warning", name="failing"}', value: 1}

  - name: the operator is down, and the standby does not take over
    interval: 1m
    input_series:
      - {series: 'kvorum_operator_leader{pod="first"}', values: '1x15 stale'}
      - {series: 'kvorum_operator_leader{pod="second"}', values: '0x30'}
    promql_expr_test:
      - {eval_time: 25m, expr: 'ALERTS{alertstate="firing"}', exp_samples: []}
      - eval_time: 27m
        expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="KvorumOperatorDown", severity="critical"}', value: 1}

  - name: leaders
    interval: 1m
    input_series:
      - {series: 'etcd_server_has_leader{namespace="a", name="leaderless", pod="l-1"}', values: '0x30'}
      - {series: 'etcd_server_has_leader{namespace="a", name="leaderless", pod="l-2"}', values: '0x30'}
      - {series: 'etcd_server_has_leader{namespace="a", name="split", pod="s-1"}', values: '0x30'}
      - {series: 'etcd_server_has_leader{namespace="a", name="split", pod="s-2"}', values: '1x30'}
      - {series: 'etcd_server_has_leader{namespace="a", name="joining", pod="j-1"}', values: '0x3 1x26'}
      - {series: 'etcd_server_has_leader{namespace="a", name="joining", pod="j-2"}', values: '1x30'}
      - {series: 'etcd_server_has_leader{namespace="a", name="forming", pod="f-1"}', values: '0x30'}
      - {series: 'kvorum_cluster_in_service{namespace="a", name="forming"}', values: '0x30'}
      - {series: 'etcd_server_has_leader{namespace="a", pod="etcd-of-kubernetes"}', values: '0x30'}
    promql_expr_test:
      - eval_time: 2m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="KvorumNoLeader", severity="critical", name="leaderless"}', value: 1}
      - eval_time: 6m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="KvorumNoLeader", severity="critical", name="leaderless"}', value: 1}
          - {labels: '{alertname="KvorumMemberPartitioned", severity="warning", name="split"}', value: 1}

  - name: degraded members
    interval: 1m
    input_series:
      - {series: 'kvorum_member_degraded{namespace="a", name="kept", pod="k-1", symptom="slow_disk"}', values: '1x30'}
      - {series: 'kvorum_member_degraded{namespace="a", name="cured", pod="c-1", symptom="slow_disk"}', values: '1x3 0x26'}
    promql_expr_test:
      - eval_time: 11m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="KvorumMemberDegraded", severity="warning", name="kept"}', value: 1}

  - name: leader changes
    interval: 1m
    input_series:
      - {series: 'etcd_server_leader_changes_seen_total{namespace="a", name="restless"}', values: '0+1x30'}
      - {series: 'etcd_server_leader_changes_seen_total{namespace="a", name="twice"}', values: '0x9 1 2x20'}
      - {series: 'etcd_server_leader_changes_seen_total{namespace="a", name="long-change"}', values: '0+1x30'}
      - {series: 'kvorum_cluster_change_seconds{namespace="a", name="long-change", type="UpdateMember"}', values: '_x5 10 stale'}
      - {series: 'etcd_server_leader_changes_seen_total{namespace="a", name="short-change"}', values: '0+1x30'}
      - {series: 'kvorum_operator_changes_total{namespace="a", name="short-change", type="UpdateMember"}', values: '0x5 1x25'}
    promql_expr_test:
      - eval_time: 20m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="KvorumFrequentLeaderChanges", severity="warning", name="restless"}', value: 1}

  - name: failed requests
    interval: 1m
    input_series:
      - {series: 'grpc_server_handled_total{namespace="a", name="two-percent", grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_code="OK"}', values: '0+980x30'}
      - {series: 'grpc_server_handled_total{namespace="a", name="two-percent", grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_code="Unavailable"}', values: '0+20x30'}
      - {series: 'grpc_server_handled_total{namespace="a", name="ten-percent", grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_code="OK"}', values: '0+900x30'}
      - {series: 'grpc_server_handled_total{namespace="a", name="ten-percent", grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_code="Unavailable"}', values: '0+100x30'}
      - {series: 'grpc_server_handled_total{namespace="a", name="half-a-percent", grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_code="OK"}', values: '0+995x30'}
      - {series: 'grpc_server_handled_total{namespace="a", name="half-a-percent", grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_code="Unavailable"}', values: '0+5x30'}
      - {series: 'grpc_server_handled_total{namespace="a", name="idle", grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_code="OK"}', values: '0+10x30'}
      - {series: 'grpc_server_handled_total{namespace="a", name="idle", grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_code="Unavailable"}', values: '0+10x30'}
      - {series: 'grpc_server_handled_total{namespace="a", name="watches-end", grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_code="OK"}', values: '0+1000x30'}
      - {series: 'grpc_server_handled_total{namespace="a", name="watches-end", grpc_type="bidi_stream", grpc_service="etcdserverpb.Watch", grpc_code="Unavailable"}', values: '0+1000x30'}
      - {series: 'grpc_server_handled_total{namespace="a", name="clients-fault", grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_code="InvalidArgument"}', values: '0+1000x30'}
      - {series: 'grpc_server_handled_total{namespace="a", name="other-program", grpc_type="unary", grpc_service="shop.Orders", grpc_code="Unavailable"}', values: '0+1000x30'}
      - {series: 'grpc_server_handled_total{namespace="a", name="overloaded", grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_code="ResourceExhausted"}', values: '0+600x30'}
      - {series: 'grpc_server_handled_total{namespace="a", name="one-large-request", grpc_type="unary", grpc_service="etcdserverpb.KV", grpc_code="ResourceExhausted"}', values: '0+1x30'}
    promql_expr_test:
      - eval_time: 20m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="KvorumRequestsFailing", severity="warning", name="two-percent"}', value: 1}
          - {labels: '{alertname="KvorumRequestsFailing", severity="warning", name="ten-percent"}', value: 1}
          - {labels: '{alertname="KvorumRequestsFailing", severity="critical", name="ten-percent"}', value: 1}
          - {labels: '{alertname="KvorumOverloaded", severity="warning", name="overloaded"}', value: 1}

  - name: failed proposals
    interval: 1m
    input_series:
      - {series: 'etcd_server_proposals_failed_total{namespace="a", name="steadily"}', values: '0+1x30'}
      - {series: 'etcd_server_proposals_failed_total{namespace="a", name="one-election"}', values: '0x9 500x20'}
    promql_expr_test:
      - {eval_time: 18m, expr: *firing, exp_samples: []}
      - eval_time: 24m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="KvorumProposalsFailing", severity="warning", name="steadily"}', value: 1}

  - name: slow requests
    interval: 1m
    input_series:
      - {series: 'etcd_server_range_duration_seconds_bucket{namespace="a", name="slow", success="true", le="0.1024"}', values: '0x30'}
      - {series: 'etcd_server_range_duration_seconds_bucket{namespace="a", name="slow", success="true", le="0.2048"}', values: '0+100x30'}
      - {series: 'etcd_server_range_duration_seconds_bucket{namespace="a", name="slow", success="true", le="+Inf"}', values: '0+100x30'}
      - {series: 'etcd_server_range_duration_seconds_bucket{namespace="a", name="fast", success="true", le="0.0512"}', values: '0x30'}
      - {series: 'etcd_server_range_duration_seconds_bucket{namespace="a", name="fast", success="true", le="0.1024"}', values: '0+100x30'}
      - {series: 'etcd_server_range_duration_seconds_bucket{namespace="a", name="fast", success="true", le="+Inf"}', values: '0+100x30'}
      - {series: 'kvorum_write_duration_seconds_bucket{namespace="a", name="slow", le="0.1024"}', values: '0x30'}
      - {series: 'kvorum_write_duration_seconds_bucket{namespace="a", name="slow", le="0.2048"}', values: '0+100x30'}
      - {series: 'kvorum_write_duration_seconds_bucket{namespace="a", name="slow", le="+Inf"}', values: '0+100x30'}
      - {series: 'kvorum_write_duration_seconds_bucket{namespace="a", name="fast", le="0.0512"}', values: '0x30'}
      - {series: 'kvorum_write_duration_seconds_bucket{namespace="a", name="fast", le="0.1024"}', values: '0+100x30'}
      - {series: 'kvorum_write_duration_seconds_bucket{namespace="a", name="fast", le="+Inf"}', values: '0+100x30'}
    promql_expr_test:
      - eval_time: 15m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="KvorumReadsSlow", severity="warning", name="slow"}', value: 1}
          - {labels: '{alertname="KvorumWritesSlow", severity="warning", name="slow"}', value: 1}

  - name: slow stages
    interval: 1m
    input_series:
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{namespace="a", name="slow", le="0.064"}', values: '0x30'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{namespace="a", name="slow", le="0.128"}', values: '0+100x30'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{namespace="a", name="slow", le="+Inf"}', values: '0+100x30'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{namespace="a", name="fast", le="0.032"}', values: '0x30'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{namespace="a", name="fast", le="0.064"}', values: '0+100x30'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{namespace="a", name="fast", le="+Inf"}', values: '0+100x30'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{namespace="a", name="crawling", le="1.024"}', values: '0x30'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{namespace="a", name="crawling", le="2.048"}', values: '0+100x30'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{namespace="a", name="crawling", le="+Inf"}', values: '0+100x30'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{namespace="a", name="slow", le="0.256"}', values: '0x30'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{namespace="a", name="slow", le="0.512"}', values: '0+100x30'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{namespace="a", name="slow", le="+Inf"}', values: '0+100x30'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{namespace="a", name="fast", le="0.064"}', values: '0x30'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{namespace="a", name="fast", le="0.128"}', values: '0+100x30'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{namespace="a", name="fast", le="+Inf"}', values: '0+100x30'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{namespace="a", name="slow", le="0.1024"}', values: '0x30'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{namespace="a", name="slow", le="0.2048"}', values: '0+100x30'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{namespace="a", name="slow", le="+Inf"}', values: '0+100x30'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{namespace="a", name="fast", le="0.0512"}', values: '0x30'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{namespace="a", name="fast", le="0.1024"}', values: '0+100x30'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{namespace="a", name="fast", le="+Inf"}', values: '0+100x30'}
    promql_expr_test:
      - eval_time: 15m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="KvorumFsyncSlow", severity="warning", name="slow"}', value: 1}
          - {labels: '{alertname="KvorumFsyncSlow", severity="warning", name="crawling"}', value: 1}
          - {labels: '{alertname="KvorumFsyncSlow", severity="critical", name="crawling"}', value: 1}
          - {labels: '{alertname="KvorumApplySlow", severity="warning", name="slow"}', value: 1}
          - {labels: '{alertname="KvorumPeersSlow", severity="warning", name="slow"}', value: 1}

  - name: the quota
    interval: 1m
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{namespace="a", name="at-79"}', values: '790x60'}
      - {series: 'etcd_server_quota_backend_bytes{namespace="a", name="at-79"}', values: '1000x60'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{namespace="a", name="at-79"}', values: '990x60'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{namespace="a", name="at-81"}', values: '810x60'}
      - {series: 'etcd_server_quota_backend_bytes{namespace="a", name="at-81"}', values: '1000x60'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{namespace="a", name="at-96"}', values: '960x60'}
      - {series: 'etcd_server_quota_backend_bytes{namespace="a", name="at-96"}', values: '1000x60'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{namespace="a", name="history"}', values: '900+2x60'}
      - {series: 'kvorum_live_bytes{namespace="a", name="history"}', values: '100x60'}
      - {series: 'etcd_server_quota_backend_bytes{namespace="a", name="history"}', values: '1000x60'}
      - {series: 'kvorum_cluster_condition{namespace="a", name="history", type="SpaceAvailable", status="True"}', values: '1x60'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{namespace="a", name="no-quota"}', values: '0+5x60'}
      - {series: 'etcd_server_quota_backend_bytes{namespace="a", name="no-quota"}', values: '-1x60'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{namespace="a", name="import"}', values: '0+5x60'}
      - {series: 'etcd_server_quota_backend_bytes{namespace="a", name="import"}', values: '1000x60'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{namespace="a", name="slow-growth"}', values: '0+1x60'}
      - {series: 'etcd_server_quota_backend_bytes{namespace="a", name="slow-growth"}', values: '1000x60'}
    promql_expr_test:
      - eval_time: 45m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="KvorumQuotaNearlyFull", severity="warning", name="at-81"}', value: 1}
          - {labels: '{alertname="KvorumQuotaNearlyFull", severity="warning", name="at-96"}', value: 1}
          - {labels: '{alertname="KvorumQuotaNearlyFull", severity="critical", name="at-96"}', value: 1}
          - {labels: '{alertname="KvorumStoreGrowingFast", severity="info", name="import"}', value: 1}

  - name: a volume is nearly full
    interval: 1m
    input_series:
      - {series: 'kvorum_volume_available_bytes{namespace="a", name="tight", pod="tight-1"}', values: '150x30'}
      - {series: 'kvorum_volume_size_bytes{namespace="a", name="tight", pod="tight-1"}', values: '1000x30'}
      - {series: 'kvorum_volume_available_bytes{namespace="a", name="roomy", pod="roomy-1"}', values: '210x30'}
      - {series: 'kvorum_volume_size_bytes{namespace="a", name="roomy", pod="roomy-1"}', values: '1000x30'}
    promql_expr_test:
      - {eval_time: 9m, expr: *firing, exp_samples: []}
      - eval_time: 11m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="KvorumVolumeNearlyFull", severity="warning", name="tight"}', value: 1}
    alert_rule_test:
      - eval_time: 11m
        alertname: KvorumVolumeNearlyFull
        exp_alerts:
          - exp_labels: {severity: warning, namespace: a, name: tight, pod: tight-1}
            exp_annotations:
              summary: The volume of a member is nearly full.
              description: 'Member a/tight-1 has 15% of its volume free. The store rejects writes when it is full. Raise spec.storage.size.'
              runbook_url: https://github.com/kvorum/kvorum/blob/main/docs/run/runbooks.md#kvorumvolumenearlyfull

  - name: a volume is full, by the word of the member or of the kubelet
    interval: 1m
    input_series:
      - {series: 'kvorum_volume_available_bytes{namespace="a", name="full", pod="full-1"}', values: '40x30'}
      - {series: 'kvorum_volume_size_bytes{namespace="a", name="full", pod="full-1"}', values: '1000x30'}
      - {series: 'kubelet_volume_stats_available_bytes{namespace="a", persistentvolumeclaim="full-1"}', values: '41x30'}
      - {series: 'kubelet_volume_stats_capacity_bytes{namespace="a", persistentvolumeclaim="full-1"}', values: '1000x30'}
      - {series: 'up{namespace="a", name="full", pod="full-1"}', values: '1x30'}
      - {series: 'kvorum_cluster_quorum{namespace="a", name="full"}', values: '2x30'}
      - {series: 'kubelet_volume_stats_available_bytes{namespace="a", persistentvolumeclaim="stopped-1"}', values: '0x30'}
      - {series: 'kubelet_volume_stats_capacity_bytes{namespace="a", persistentvolumeclaim="stopped-1"}', values: '1000x30'}
      - {series: 'up{namespace="a", name="stopped", pod="stopped-1"}', values: '0x30'}
      - {series: 'kvorum_cluster_quorum{namespace="a", name="stopped"}', values: '2x30'}
      - {series: 'kubelet_volume_stats_available_bytes{namespace="a", persistentvolumeclaim="other-program"}', values: '0x30'}
      - {series: 'kubelet_volume_stats_capacity_bytes{namespace="a", persistentvolumeclaim="other-program"}', values: '1000x30'}
      - {series: 'up{namespace="a", name="other", pod="other-program"}', values: '1x30'}
      - {series: 'kvorum_volume_available_bytes{namespace="a", name="paused", pod="paused-1"}', values: '40x30'}
      - {series: 'kvorum_volume_size_bytes{namespace="a", name="paused", pod="paused-1"}', values: '1000x30'}
      - {series: 'kvorum_cluster_in_service{namespace="a", name="paused"}', values: '0x30'}
    promql_expr_test:
      - eval_time: 6m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="KvorumVolumeNearlyFull", severity="critical", name="full"}', value: 1}
          - {labels: '{alertname="KvorumVolumeNearlyFull", severity="critical", name="stopped"}', value: 1}

  - name: a volume fills up
    interval: 1m
    input_series:
      - {series: 'kvorum_volume_available_bytes{namespace="a", name="in-hours", pod="in-hours-1"}', values: '490-1x90'}
      - {series: 'kvorum_volume_size_bytes{namespace="a", name="in-hours", pod="in-hours-1"}', values: '1000x90'}
      - {series: 'kvorum_volume_available_bytes{namespace="a", name="in-days", pod="in-days-1"}', values: '490-0.1x90'}
      - {series: 'kvorum_volume_size_bytes{namespace="a", name="in-days", pod="in-days-1"}', values: '1000x90'}
      - {series: 'kvorum_volume_available_bytes{namespace="a", name="new-member", pod="new-member-1"}', values: '990-1x90'}
      - {series: 'kvorum_volume_size_bytes{namespace="a", name="new-member", pod="new-member-1"}', values: '1000x90'}
    promql_expr_test:
      - eval_time: 80m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="KvorumVolumeFillingUp", severity="warning", name="in-hours"}', value: 1}

  - name: a schedule is not ready
    interval: 1m
    input_series:
      - {series: 'kvorum_backup_ready{namespace="a", name="failing", schedule="s", reason="AccessDenied"}', values: '0x19 stale'}
      - {series: 'kvorum_backup_ready{namespace="a", name="failing", schedule="s", reason="DestinationUnavailable"}', values: '_x20 0x20'}
      - {series: 'kvorum_backup_ready{namespace="a", name="retried", schedule="s", reason="any"}', values: '0x20 1 0x20'}
      - {series: 'kvorum_backup_ready{namespace="a", name="asleep", schedule="s", reason="Hibernated"}', values: '0x40'}
      - {series: 'kvorum_cluster_in_service{namespace="a", name="asleep"}', values: '0x40'}
    promql_expr_test:
      - eval_time: 35m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="KvorumBackupFailing", severity="warning", name="failing"}', value: 1}

  - name: a backup or a verification is late
    interval: 1m
    input_series:
      - {series: 'kvorum_backup_due_timestamp_seconds{namespace="a", name="late", schedule="s", type="Delta"}', values: '0x80'}
      - {series: 'kvorum_backup_due_timestamp_seconds{namespace="a", name="late", schedule="s", type="Full"}', values: '86400x80'}
      - {series: 'kvorum_backup_due_timestamp_seconds{namespace="a", name="punctual", schedule="s", type="Delta"}', values: '0+60x80'}
      - {series: 'kvorum_backup_due_timestamp_seconds{namespace="a", name="verifying", schedule="s", type="Verified"}', values: '0x80'}
      - {series: 'kvorum_backup_due_timestamp_seconds{namespace="a", name="unverified", schedule="s", type="Verified"}', values: '-21600x80'}
    promql_expr_test:
      - eval_time: 75m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="KvorumBackupOverdue", severity="warning", name="late"}', value: 1}
          - {labels: '{alertname="KvorumBackupNotVerified", severity="warning", name="unverified"}', value: 1}

  - name: a verification finds a difference once
    interval: 1m
    input_series:
      - {series: 'kvorum_backup_failures_total{namespace="a", name="differs", schedule="s", type="Verified", reason="HashMismatch"}', values: '0x5 1x30'}
      - {series: 'kvorum_backup_failures_total{namespace="a", name="unlucky", schedule="s", type="Delta", reason="Other"}', values: '0x5 1x30'}
    promql_expr_test:
      - eval_time: 30m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="KvorumBackupDamaged", severity="warning", name="differs"}', value: 1}
