# Alerts for a cluster of Pintle (or etcd) members, for Prometheus. Names are those that the field uses, so that routes
# and silences go on working; the job's name matches "etcd" or "pintle". README.md says what to do about each.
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
          description: '{{ $labels.job }}: {{ $value }} members are down or cannot be reached by the others.'
      - alert: etcdInsufficientMembers
        expr: |
          sum(up{job=~".*(etcd|pintle).*"} == bool 1) without (instance, pod)
            < ((count(up{job=~".*(etcd|pintle).*"}) without (instance, pod) + 1) / 2)
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: There is no quorum.
          description: '{{ $labels.job }}: only {{ $value }} members are up, writes stand still.'
      - alert: etcdNoLeader
        expr: etcd_server_has_leader{job=~".*(etcd|pintle).*"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A member knows no leader.
          description: '{{ $labels.job }}: {{ $labels.instance }} knows no leader.'
      - alert: etcdHighNumberOfLeaderChanges
        expr: |
          increase((max without (instance, pod) (etcd_server_leader_changes_seen_total{job=~".*(etcd|pintle).*"})
            or 0 * absent(etcd_server_leader_changes_seen_total{job=~".*(etcd|pintle).*"}))[15m:1m]) >= 4
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The leader changes often.
          description: '{{ $labels.job }}: {{ $value }} changes of the leader in a quarter of an hour.'
      - alert: etcdHighNumberOfFailedGRPCRequests
        expr: |
          100 * sum by (job, instance, grpc_service, grpc_method) (
            rate(grpc_server_handled_total{job=~".*(etcd|pintle).*", grpc_code=~"Unknown|FailedPrecondition|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded"}[5m]))
          / sum by (job, instance, grpc_service, grpc_method) (rate(grpc_server_handled_total{job=~".*(etcd|pintle).*"}[5m])) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Calls fail.
          description: '{{ $labels.instance }}: {{ $value }} % of {{ $labels.grpc_method }} fail.'
      - alert: etcdHighNumberOfFailedGRPCRequests
        expr: |
          100 * sum by (job, instance, grpc_service, grpc_method) (
            rate(grpc_server_handled_total{job=~".*(etcd|pintle).*", grpc_code=~"Unknown|FailedPrecondition|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded"}[5m]))
          / sum by (job, instance, grpc_service, grpc_method) (rate(grpc_server_handled_total{job=~".*(etcd|pintle).*"}[5m])) > 5
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Many calls fail.
          description: '{{ $labels.instance }}: {{ $value }} % of {{ $labels.grpc_method }} fail.'
      # Needs --metrics=extensive.
      - alert: etcdGRPCRequestsSlow
        expr: |
          histogram_quantile(0.99, sum by (job, instance, grpc_service, grpc_method, le) (
            rate(grpc_server_handling_seconds_bucket{job=~".*(etcd|pintle).*", grpc_type="unary", grpc_method!="Defragment"}[5m]))) > 0.15
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: Calls are slow.
          description: '{{ $labels.instance }}: one in a hundred {{ $labels.grpc_method }} takes {{ $value }} s or more.'
      - alert: etcdMemberCommunicationSlow
        expr: |
          histogram_quantile(0.99, rate(etcd_network_peer_round_trip_time_seconds_bucket{job=~".*(etcd|pintle).*"}[5m])) > 0.15
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Members answer each other slowly.
          description: '{{ $labels.instance }}: heartbeats to {{ $labels.To }} come back after {{ $value }} s.'
      - alert: etcdHighNumberOfFailedProposals
        expr: rate(etcd_server_proposals_failed_total{job=~".*(etcd|pintle).*"}[15m]) > 5
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Writes time out.
          description: '{{ $labels.instance }}: {{ $value }} writes per second fail.'
      - alert: etcdHighFsyncDurations
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~".*(etcd|pintle).*"}[5m])) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Syncing the log is slow.
          description: '{{ $labels.instance }}: one sync in a hundred takes {{ $value }} s or more.'
      - alert: etcdHighFsyncDurations
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~".*(etcd|pintle).*"}[5m])) > 1
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: Syncing the log is very slow.
          description: '{{ $labels.instance }}: one sync in a hundred takes {{ $value }} s or more.'
      - alert: etcdHighCommitDurations
        expr: histogram_quantile(0.99, rate(etcd_disk_backend_commit_duration_seconds_bucket{job=~".*(etcd|pintle).*"}[5m])) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Writing the store is slow.
          description: '{{ $labels.instance }}: one batch in a hundred takes {{ $value }} s or more.'
      - alert: etcdDatabaseQuotaLowSpace
        expr: |
          last_over_time(etcd_mvcc_db_total_size_in_bytes{job=~".*(etcd|pintle).*"}[5m])
            / (last_over_time(etcd_server_quota_backend_bytes{job=~".*(etcd|pintle).*"}[5m]) > 0) > 0.95
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: The quota is nearly used up.
          description: '{{ $labels.instance }}: beyond the quota nothing is written. Compact, delete, or raise it.'
      - alert: etcdExcessiveDatabaseGrowth
        expr: |
          predict_linear(etcd_mvcc_db_total_size_in_bytes{job=~".*(etcd|pintle).*"}[4h], 4 * 60 * 60)
            > (etcd_server_quota_backend_bytes{job=~".*(etcd|pintle).*"} > 0)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The store will reach its quota within four hours.
          description: '{{ $labels.instance }}: at the pace of the last four hours it ends at {{ $value }} bytes.'
      # Pintle defragments by itself, unless a stalled backup still reads the old data.
      - alert: etcdDatabaseHighFragmentationRatio
        expr: |
          last_over_time(etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*(etcd|pintle).*"}[5m])
            / last_over_time(etcd_mvcc_db_total_size_in_bytes{job=~".*(etcd|pintle).*"}[5m]) < 0.5
          and etcd_mvcc_db_total_size_in_use_in_bytes{job=~".*(etcd|pintle).*"} > 104857600
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Half of the store is holes.
          description: '{{ $labels.instance }}: defragment it.'
      - alert: pintleDiskFull
        expr: pintle_disk_full{job=~".*(etcd|pintle).*"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A member's disk is full.
          description: '{{ $labels.instance }}: free disk space. Writes stop unless a majority of the members has some.'
      - alert: pintleAlarm
        expr: etcd_debugging_server_alarms{job=~".*(etcd|pintle).*"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: An alarm of the cluster is active.
          description: '{{ $labels.instance }}: {{ $labels.alarm_type }} of member {{ $labels.server_id }}.'
