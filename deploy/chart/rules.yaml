# Prometheus alerting rules for a Pintle (or etcd) cluster. The alert names are etcd's usual ones, so existing routes
# and silences keep working. The job name must contain "etcd" or "pintle". See docs/monitoring.md.
groups:
  - name: etcd
    rules:
      - alert: etcdMembersDown
        expr: |
          max without (endpoint) (
            sum without (instance, pod) (up{job=~".*(etcd|pintle).*"} == bool 0)
            or
            count without (To) (
              sum without (instance, pod) (rate(etcd_network_peer_sent_failures_total{job=~".*(etcd|pintle).*"}[2m])) > 0.01
            )
          ) > 0
        for: 20m
        labels: {severity: warning}
        annotations:
          summary: Members are down.
          description: '{{ $labels.job }}: {{ $value }} members are down or unreachable from their peers.'
      - alert: etcdInsufficientMembers
        expr: |
          sum(up{job=~".*(etcd|pintle).*"} == bool 1) without (instance, pod)
            < ((count(up{job=~".*(etcd|pintle).*"}) without (instance, pod) + 1) / 2)
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: The cluster has lost quorum.
          description: '{{ $labels.job }}: only {{ $value }} members are up, so writes are blocked.'
      - alert: etcdNoLeader
        expr: etcd_server_has_leader{job=~".*(etcd|pintle).*"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A member has no leader.
          description: '{{ $labels.job }}: {{ $labels.instance }} has no leader.'
      - alert: etcdHighNumberOfLeaderChanges
        expr: |
          increase((max without (instance, pod) (etcd_server_leader_changes_seen_total{job=~".*(etcd|pintle).*"})
            or 0 * absent(etcd_server_leader_changes_seen_total{job=~".*(etcd|pintle).*"}))[15m:1m]) >= 4
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Leader changes are frequent.
          description: '{{ $labels.job }}: {{ $value }} leader changes in the last 15 minutes.'
      - alert: etcdHighNumberOfFailedGRPCRequests
        expr: |
          100 * sum by (job, instance, grpc_service, grpc_method) (
            rate(grpc_server_handled_total{job=~".*(etcd|pintle).*", grpc_code=~"Unknown|FailedPrecondition|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded"}[5m]))
          / sum by (job, instance, grpc_service, grpc_method) (rate(grpc_server_handled_total{job=~".*(etcd|pintle).*"}[5m])) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The gRPC error rate is high.
          description: '{{ $labels.instance }}: {{ $value }}% of {{ $labels.grpc_method }} requests are failing.'
      - alert: etcdHighNumberOfFailedGRPCRequests
        expr: |
          100 * sum by (job, instance, grpc_service, grpc_method) (
            rate(grpc_server_handled_total{job=~".*(etcd|pintle).*", grpc_code=~"Unknown|FailedPrecondition|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded"}[5m]))
          / sum by (job, instance, grpc_service, grpc_method) (rate(grpc_server_handled_total{job=~".*(etcd|pintle).*"}[5m])) > 5
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The gRPC error rate is very high.
          description: '{{ $labels.instance }}: {{ $value }}% of {{ $labels.grpc_method }} requests are failing.'
      # Needs --metrics=extensive.
      - alert: etcdGRPCRequestsSlow
        expr: |
          histogram_quantile(0.99, sum by (job, instance, grpc_service, grpc_method, le) (
            rate(grpc_server_handling_seconds_bucket{job=~".*(etcd|pintle).*", grpc_type="unary", grpc_method!="Defragment"}[5m]))) > 0.15
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: gRPC requests are slow.
          description: '{{ $labels.instance }}: 99th percentile latency of {{ $labels.grpc_method }} is {{ $value }} s.'
      - alert: etcdMemberCommunicationSlow
        expr: |
          histogram_quantile(0.99, rate(etcd_network_peer_round_trip_time_seconds_bucket{job=~".*(etcd|pintle).*"}[5m])) > 0.15
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Peer communication is slow.
          description: '{{ $labels.instance }}: 99th percentile round-trip time to {{ $labels.To }} is {{ $value }} s.'
      - alert: etcdHighNumberOfFailedProposals
        expr: rate(etcd_server_proposals_failed_total{job=~".*(etcd|pintle).*"}[15m]) > 5
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Proposals are failing.
          description: '{{ $labels.instance }}: {{ $value }} proposals per second fail or time out.'
      - alert: etcdHighFsyncDurations
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~".*(etcd|pintle).*"}[5m])) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: WAL fsync latency is high.
          description: '{{ $labels.instance }}: 99th percentile fsync latency is {{ $value }} s.'
      - alert: etcdHighFsyncDurations
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~".*(etcd|pintle).*"}[5m])) > 1
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: WAL fsync latency is very high.
          description: '{{ $labels.instance }}: 99th percentile fsync latency is {{ $value }} s.'
      - alert: etcdHighCommitDurations
        expr: histogram_quantile(0.99, rate(etcd_disk_backend_commit_duration_seconds_bucket{job=~".*(etcd|pintle).*"}[5m])) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Store commit latency is high.
          description: '{{ $labels.instance }}: 99th percentile commit latency is {{ $value }} s.'
      - alert: etcdDatabaseQuotaLowSpace
        expr: |
          last_over_time(etcd_mvcc_db_total_size_in_bytes{job=~".*(etcd|pintle).*"}[5m])
            / (last_over_time(etcd_server_quota_backend_bytes{job=~".*(etcd|pintle).*"}[5m]) > 0) > 0.95
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: The store is close to its quota.
          description: '{{ $labels.instance }}: writes are rejected at the quota. Compact, delete keys, or raise the quota.'
      - alert: etcdExcessiveDatabaseGrowth
        expr: |
          predict_linear(etcd_mvcc_db_total_size_in_bytes{job=~".*(etcd|pintle).*"}[4h], 4 * 60 * 60)
            > (etcd_server_quota_backend_bytes{job=~".*(etcd|pintle).*"} > 0)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The store will reach its quota within four hours.
          description: '{{ $labels.instance }}: at the growth rate of the last four hours, it will reach {{ $value }} bytes.'
      # Pintle defragments automatically, unless a slow backup still reads the old data.
      - alert: etcdDatabaseHighFragmentationRatio
        expr: |
          last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*(etcd|pintle).*"}[5m])
            / last_over_time(etcd_mvcc_db_total_size_in_bytes{job=~".*(etcd|pintle).*"}[5m]) < 0.5
          and etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*(etcd|pintle).*"} > 104857600
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The store is more than 50% fragmented.
          description: '{{ $labels.instance }}: run etcdctl defrag.'
      - alert: pintleDiskFull
        expr: pintle_disk_full{job=~".*(etcd|pintle).*"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A member's disk is full.
          description: '{{ $labels.instance }}: free disk space. Writes stop unless a majority of the members have free space.'
      - alert: pintleKindFillsStore
        expr: max by (job, kind) (pintle_store_fastest_growing_kind{job=~".*(etcd|pintle).*"}) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: One Kubernetes kind is filling the store.
          description: 'The store has used over 70% of its quota, and {{ $labels.kind }} have grown most. Run pintle top.'
      - alert: pintleKindBlocked
        expr: max by (job, kind) (max_over_time(pintle_store_blocked_kind{job=~".*(etcd|pintle).*"}[5m])) > 0
        labels: {severity: critical}
        annotations:
          summary: Writes of a Kubernetes kind are rejected, because the store is nearly full.
          description: '{{ $labels.kind }} may not grow. Stop the client that writes them, and delete those that you do not need.'
      - alert: pintlePrefixBudgetLow
        expr: |
          max by (job, prefix) (pintle_prefix_used_bytes{job=~".*(etcd|pintle).*"}
            / (pintle_prefix_budget_bytes{job=~".*(etcd|pintle).*"} > 0)) > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A prefix has used over 80% of its budget.
          description: '{{ $labels.prefix }}: delete keys under it and compact, or raise prefix-budget-bytes.'
      - alert: pintleAlarm
        expr: etcd_debugging_server_alarms{job=~".*(etcd|pintle).*"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A cluster alarm is active.
          description: '{{ $labels.instance }}: {{ $labels.alarm_type }} alarm on member {{ $labels.server_id }}.'
      - alert: pintleStoreDamaged
        expr: pintle_store_damaged{job=~".*(etcd|pintle).*"} > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: A member's store is damaged, and has not been repaired.
          description: '{{ $labels.instance }}: run pintle status on that machine for the keys and the next step.'
      # A repair at startup ends before the first scrape, and shows no increase.
      - alert: pintleStoreRepaired
        expr: |
          increase(pintle_store_repaired_records_total{job=~".*(etcd|pintle).*"}[1h]) > 0
          or (pintle_store_repaired_records_total{job=~".*(etcd|pintle).*"} > 0
            and time() - process_start_time_seconds{job=~".*(etcd|pintle).*"} < 3600)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: A member has repaired unreadable records.
          description: '{{ $labels.instance }}: check its disk.'
      # The timestamp is 0 until the first scrub after a start.
      - alert: pintleStoreNotScrubbed
        expr: |
          time() - pintle_store_last_scrub_timestamp_seconds{job=~".*(etcd|pintle).*"} > 86400
          and time() - process_start_time_seconds{job=~".*(etcd|pintle).*"} > 86400
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: A member has not read its store through for over a day.
          description: '{{ $labels.instance }}: damage could go unnoticed. Check its log and its disk.'
      # An idle cluster writes to its archive once a minute.
      - alert: pintleArchiveBehind
        expr: time() - max by (job) (pintle_archive_newest_restorable_timestamp_seconds{job=~".*(etcd|pintle).*"}) > 180
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: New writes are not reaching the archive.
          description: 'The newest restorable time is {{ $value | humanizeDuration }} ago. Run pintle status.'
      - alert: pintleArchiveGap
        expr: max by (job) (delta(pintle_archive_gaps{job=~".*(etcd|pintle).*"}[1h])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The archive has a new gap.
          description: Some times cannot be restored. Run pintle archive list.
      - alert: pintleCertificateExpiring
        expr: pintle_certificate_expiration_timestamp_seconds{job=~".*(etcd|pintle).*"} - time() < 30 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: A member's certificate or CA expires within 30 days.
          description: '{{ $labels.instance }}: {{ $labels.certificate }}. Run pintle status on that machine.'
      # The diagnosis of `pintle status`.
      - alert: pintleProblem
        expr: max by (job, topic) (pintle_health_findings{job=~".*(etcd|pintle).*", severity="problem"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The cluster has a problem.
          description: 'Topic: {{ $labels.topic }}. Run pintle status for the finding and its remedy.'
      - alert: pintleWarning
        expr: max by (job, topic) (pintle_health_findings{job=~".*(etcd|pintle).*", severity="warning"}) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: The cluster needs attention.
          description: 'Topic: {{ $labels.topic }}. Run pintle status for the finding and its remedy.'
  # For the Kubernetes API's port, in a job whose name contains "apiserver" or "pintle".
  - name: kubernetes-api
    rules:
      - alert: pintleAPIErrors
        expr: |
          sum by (job, instance) (rate(apiserver_request_total{job=~".*(apiserver|pintle).*", code=~"5..", verb!="CONNECT"}[5m]))
            / sum by (job, instance) (rate(apiserver_request_total{job=~".*(apiserver|pintle).*"}[5m])) > 0.05
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: Kubernetes API requests are failing.
          description: '{{ $labels.instance }}: {{ $value | humanizePercentage }} of the requests get a server error.'
      - alert: pintleAPISlow
        expr: |
          histogram_quantile(0.99, sum by (job, instance, le) (
            rate(apiserver_request_sli_duration_seconds_bucket{job=~".*(apiserver|pintle).*", verb!~"LIST|WATCH|CONNECT", subresource!~"log|proxy"}[5m]))) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Kubernetes API requests are slow.
          description: '{{ $labels.instance }}: 99th percentile latency is {{ $value }} s.'
      - alert: pintleClientCertificateExpiring
        expr: |
          histogram_quantile(0.01, sum by (job, le) (
            rate(apiserver_client_certificate_expiration_seconds_bucket{job=~".*(apiserver|pintle).*"}[5m]))) < 7 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: A client's certificate expires within a week.
          description: Issue new kubeconfigs, or check the kubelets' certificate rotation.
