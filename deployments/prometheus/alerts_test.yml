# promtool test rules alerts_test.yml
#
# In each test the instance "bad" causes the alert, and "good" stays just short
# of it. Nothing fires a minute before the alert is due.
rule_files: [recording.yml, alerts.yml]
group_eval_order: [witan-recording, witan-alerts]
evaluation_interval: 1m

tests:
  - name: WitanMemberDown
    interval: 1m
    input_series:
      - { series: 'up{job="witan", instance="bad"}', values: 0x30 }
      - { series: 'up{job="witan", instance="good"}', values: 1 0 1x28 }
    promql_expr_test:
      - expr: &fired count by (alertname, instance) (last_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 0m
      - expr: *fired
        eval_time: 1m
        exp_samples: [{ labels: '{alertname="WitanMemberDown", instance="bad"}', value: 1 }]

  - name: WitanMemberNotStarted
    interval: 1m
    input_series:
      - { series: 'witan_build_info{job="witan", instance="bad"}', values: 1x30 }
      - { series: 'witan_build_info{job="witan", instance="good"}', values: 1x30 }
      - { series: 'witan_member_info{job="witan", instance="good"}', values: 1x30 }
      - { series: 'witan_build_info{job="witan", instance="gateway"}', values: 1x30 }
      - { series: 'witan_gateway_members{job="witan", instance="gateway"}', values: 3x30 }
    promql_expr_test:
      - expr: *fired
        eval_time: 4m
      - expr: *fired
        eval_time: 5m
        exp_samples: [{ labels: '{alertname="WitanMemberNotStarted", instance="bad"}', value: 1 }]

  - name: WitanNoLeader
    interval: 1m
    input_series:
      - { series: 'witan_has_leader{job="witan", instance="bad"}', values: 0x30 }
      - { series: 'witan_has_leader{job="witan", instance="good"}', values: 1 0 1x28 }
    promql_expr_test:
      - expr: *fired
        eval_time: 0m
      - expr: *fired
        eval_time: 1m
        exp_samples: [{ labels: '{alertname="WitanNoLeader", instance="bad"}', value: 1 }]

  - name: WitanPeerUnreachable
    interval: 1m
    input_series:
      - { series: 'witan_peer_up{job="witan", instance="bad"}', values: 0x30 }
      - { series: 'witan_peer_up{job="witan", instance="good"}', values: 1 0 0 1x27 }
    promql_expr_test:
      - expr: *fired
        eval_time: 1m
      - expr: *fired
        eval_time: 2m
        exp_samples: [{ labels: '{alertname="WitanPeerUnreachable", instance="bad"}', value: 1 }]

  - name: WitanFrequentLeaderChanges
    interval: 1m
    input_series:
      - { series: 'witan_group_leader_changes_total{job="witan", instance="bad"}', values: 0+10x30 }
      - { series: 'witan_group_leader_changes_total{job="witan", instance="good"}', values: 1+1x5 6x24 }
    promql_expr_test:
      - expr: *fired
        eval_time: 5m
      - expr: *fired
        eval_time: 6m
        exp_samples: [{ labels: '{alertname="WitanFrequentLeaderChanges", instance="bad"}', value: 1 }]

  - name: WitanReplicaBehind
    interval: 1m
    input_series:
      - { series: 'witan_group_applied_index{job="witan", instance="bad", group="0"}', values: 5x30 }
      - { series: 'witan_group_applied_index{job="witan", instance="good", group="0"}', values: 100+100x30 }
      - { series: 'witan_group_applied_index{job="witan", instance="leader", group="0"}', values: 150+100x30 }
    promql_expr_test:
      - expr: *fired
        eval_time: 6m
      - expr: *fired
        eval_time: 7m
        exp_samples: [{ labels: '{alertname="WitanReplicaBehind", instance="bad"}', value: 1 }]

  - name: WitanRequestsFailing
    interval: 1m
    input_series:
      - { series: 'witan_http_requests_total{job="witan", instance="bad", route="/v2/keys", code="500"}', values: 0+10x30 }
      - { series: 'witan_http_requests_total{job="witan", instance="good", route="/v2/keys", code="500"}', values: 0+1x30 }
      - { series: 'witan_http_requests_total{job="witan", instance="bad", route="/v2/keys", code="404"}', values: 0+90x30 }
      - { series: 'witan_http_requests_total{job="witan", instance="good", route="/v2/keys", code="404"}', values: 0+90x30 }
    promql_expr_test:
      - expr: *fired
        eval_time: 5m
      - expr: *fired
        eval_time: 6m
        exp_samples: [{ labels: '{alertname="WitanRequestsFailing", instance="bad"}', value: 1 }]

  - name: WitanV3CallsFailing
    interval: 1m
    input_series:
      - { series: 'witan_http_requests_total{job="witan", instance="bad", route="grpc", method="POST", code="503"}', values: 0+10x30 }
      - { series: 'witan_http_requests_total{job="witan", instance="good", route="grpc", method="POST", code="503"}', values: 0+1x30 }
      - { series: 'witan_http_requests_total{job="witan", instance="good", route="grpc", method="WATCH", code="504"}', values: 0+50x30 }
      - { series: 'witan_http_requests_total{job="witan", instance="bad", route="grpc", method="POST", code="200"}', values: 0+90x30 }
      - { series: 'witan_http_requests_total{job="witan", instance="good", route="grpc", method="POST", code="200"}', values: 0+90x30 }
    promql_expr_test:
      - expr: *fired
        eval_time: 5m
      - expr: *fired
        eval_time: 6m
        exp_samples: [{ labels: '{alertname="WitanV3CallsFailing", instance="bad"}', value: 1 }]

  - name: WitanSlowWrites
    interval: 1m
    input_series:
      - { series: 'witan_proposal_duration_seconds_bucket{job="witan", instance="bad", le="0.256"}', values: 0x30 }
      - { series: 'witan_proposal_duration_seconds_bucket{job="witan", instance="good", le="0.256"}', values: 0+60x30 }
      - { series: 'witan_proposal_duration_seconds_bucket{job="witan", instance="bad", le="1.024"}', values: 0+60x30 }
      - { series: 'witan_proposal_duration_seconds_bucket{job="witan", instance="good", le="1.024"}', values: 0+60x30 }
      - { series: 'witan_proposal_duration_seconds_bucket{job="witan", instance="bad", le="+Inf"}', values: 0+60x30 }
      - { series: 'witan_proposal_duration_seconds_bucket{job="witan", instance="good", le="+Inf"}', values: 0+60x30 }
    promql_expr_test:
      - expr: *fired
        eval_time: 10m
      - expr: *fired
        eval_time: 11m
        exp_samples: [{ labels: '{alertname="WitanSlowWrites", instance="bad"}', value: 1 }]

  - name: WitanSlowDisk
    interval: 1m
    input_series:
      - { series: 'witan_raft_log_fsync_duration_seconds_bucket{job="witan", instance="bad", le="0.064"}', values: 0x30 }
      - { series: 'witan_raft_log_fsync_duration_seconds_bucket{job="witan", instance="good", le="0.064"}', values: 0+60x30 }
      - { series: 'witan_raft_log_fsync_duration_seconds_bucket{job="witan", instance="bad", le="0.256"}', values: 0+60x30 }
      - { series: 'witan_raft_log_fsync_duration_seconds_bucket{job="witan", instance="good", le="0.256"}', values: 0+60x30 }
      - { series: 'witan_raft_log_fsync_duration_seconds_bucket{job="witan", instance="bad", le="+Inf"}', values: 0+60x30 }
      - { series: 'witan_raft_log_fsync_duration_seconds_bucket{job="witan", instance="good", le="+Inf"}', values: 0+60x30 }
    promql_expr_test:
      - expr: *fired
        eval_time: 10m
      - expr: *fired
        eval_time: 11m
        exp_samples: [{ labels: '{alertname="WitanSlowDisk", instance="bad"}', value: 1 }]

  - name: WitanDiskLow
    interval: 1m
    input_series:
      - { series: 'witan_disk_free_bytes{job="witan", instance="bad"}', values: 90x30 }
      - { series: 'witan_disk_free_bytes{job="witan", instance="good"}', values: 110x30 }
      - { series: 'witan_disk_size_bytes{job="witan", instance="bad"}', values: 1000x30 }
      - { series: 'witan_disk_size_bytes{job="witan", instance="good"}', values: 1000x30 }
      - { series: 'witan_disk_required_bytes{job="witan", instance="bad"}', values: 10x30 }
      - { series: 'witan_disk_required_bytes{job="witan", instance="good"}', values: 10x30 }
    promql_expr_test:
      - expr: *fired
        eval_time: 1m
      - expr: *fired
        eval_time: 2m
        exp_samples: [{ labels: '{alertname="WitanDiskLow", instance="bad"}', value: 1 }]

  - name: WitanReadOnly
    interval: 1m
    input_series:
      - { series: 'witan_read_only{job="witan", instance="bad"}', values: 1x30 }
      - { series: 'witan_read_only{job="witan", instance="good"}', values: 0x30 }
    promql_expr_test:
      - expr: *fired
        eval_time: 0m
      - expr: *fired
        eval_time: 1m
        exp_samples: [{ labels: '{alertname="WitanReadOnly", instance="bad"}', value: 1 }]

  - name: WitanQuotaLow
    interval: 1m
    input_series:
      - { series: 'witan_v3_live_bytes{job="witan", instance="bad"}', values: 81x30 }
      - { series: 'witan_v3_live_bytes{job="witan", instance="good"}', values: 79x30 }
      - { series: 'witan_v3_quota_bytes{job="witan", instance="bad"}', values: 100x30 }
      - { series: 'witan_v3_quota_bytes{job="witan", instance="good"}', values: 100x30 }
    promql_expr_test:
      - expr: *fired
        eval_time: 9m
      - expr: *fired
        eval_time: 10m
        exp_samples: [{ labels: '{alertname="WitanQuotaLow", instance="bad"}', value: 1 }]

  - name: WitanNoSpace
    interval: 1m
    input_series:
      - { series: 'witan_v3_no_space{job="witan", instance="bad"}', values: 1x30 }
      - { series: 'witan_v3_no_space{job="witan", instance="good"}', values: 0x30 }
    promql_expr_test:
      - expr: *fired
        eval_time: 0m
      - expr: *fired
        eval_time: 1m
        exp_samples: [{ labels: '{alertname="WitanNoSpace", instance="bad"}', value: 1 }]

  - name: WitanCorruptAlarm
    interval: 1m
    input_series:
      - { series: 'witan_v3_corrupt{job="witan", instance="bad"}', values: 1x30 }
      - { series: 'witan_v3_corrupt{job="witan", instance="good"}', values: 0x30 }
    promql_expr_test:
      - expr: *fired
        eval_time: 0m
      - expr: *fired
        eval_time: 1m
        exp_samples: [{ labels: '{alertname="WitanCorruptAlarm", instance="bad"}', value: 1 }]

  - name: WitanDataDiffers
    interval: 1m
    input_series:
      - { series: 'witan_peer_data_differs{job="witan", instance="bad"}', values: 1x30 }
      - { series: 'witan_peer_data_differs{job="witan", instance="good"}', values: 0x30 }
    promql_expr_test:
      - expr: *fired
        eval_time: 0m
      - expr: *fired
        eval_time: 1m
        exp_samples: [{ labels: '{alertname="WitanDataDiffers", instance="bad"}', value: 1 }]

  - name: WitanNoRecentBackup
    interval: 1m
    input_series:
      - { series: 'witan_backup_age_seconds{job="witan", instance="bad"}', values: 5500+60x30 }
      - { series: 'witan_backup_age_seconds{job="witan", instance="good"}', values: 3000+60x30 }
      - { series: 'witan_backup_interval_seconds{job="witan", instance="bad"}', values: 3600x30 }
      - { series: 'witan_backup_interval_seconds{job="witan", instance="good"}', values: 3600x30 }
    promql_expr_test:
      - expr: *fired
        eval_time: 4m
      - expr: *fired
        eval_time: 5m
        exp_samples: [{ labels: '{alertname="WitanNoRecentBackup", instance="bad"}', value: 1 }]

  - name: WitanBackupLost
    interval: 1m
    input_series:
      - { series: 'witan_backup_newest_missing{job="witan", instance="deleted"}', values: 1x30 }
      - { series: 'witan_backup_newest_damaged{job="witan", instance="deleted"}', values: 0x30 }
      - { series: 'witan_backup_newest_missing{job="witan", instance="truncated"}', values: 0x30 }
      - { series: 'witan_backup_newest_damaged{job="witan", instance="truncated"}', values: 1x30 }
      - { series: 'witan_backup_newest_missing{job="witan", instance="good"}', values: 1 1 0x28 }
      - { series: 'witan_backup_newest_damaged{job="witan", instance="good"}', values: 0x30 }
    promql_expr_test:
      - expr: *fired
        eval_time: 4m
      - expr: *fired
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="WitanBackupLost", instance="deleted"}', value: 1 }
          - { labels: '{alertname="WitanBackupLost", instance="truncated"}', value: 1 }

  - name: WitanArchiveBehind
    interval: 1m
    input_series:
      - { series: 'witan_archive_age_seconds{job="witan", instance="bad"}', values: 40+60x30 }
      - { series: 'witan_archive_age_seconds{job="witan", instance="good"}', values: 9 69 129 3 8 5 }
    promql_expr_test:
      - expr: *fired
        eval_time: 4m
      - expr: *fired
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="WitanArchiveBehind", instance="bad"}', value: 1 }

  - name: WitanArchiveGaps
    interval: 1m
    input_series:
      - { series: 'witan_archive_recent_gap_seconds{job="witan", instance="bad"}', values: 40x5 }
      - { series: 'witan_archive_recent_gap_seconds{job="witan", instance="good"}', values: 8x5 }
    promql_expr_test:
      - expr: *fired
        eval_time: 0m
      - expr: *fired
        eval_time: 1m
        exp_samples:
          - { labels: '{alertname="WitanArchiveGaps", instance="bad"}', value: 1 }

  - name: WitanArchiveFilesLost
    interval: 1m
    input_series:
      - { series: 'witan_archive_last_loss_age_seconds{job="witan", instance="bad"}', values: 10+60x5 }
      - { series: 'witan_archive_last_loss_age_seconds{job="witan", instance="good"}', values: 3590+60x5 }
    promql_expr_test:
      - expr: *fired
        eval_time: 0m
      - expr: *fired
        eval_time: 1m
        exp_samples:
          - { labels: '{alertname="WitanArchiveFilesLost", instance="bad"}', value: 1 }

  - name: WitanRetentionFailing
    interval: 1m
    input_series:
      - { series: 'witan_archive_retention_failing{job="witan", instance="archive"}', values: 1x30 }
      - { series: 'witan_archive_retention_failing{job="witan", instance="backups"}', values: 0x30 }
      - { series: 'witan_backup_retention_failing{job="witan", instance="backups"}', values: 1x30 }
      - { series: 'witan_archive_retention_failing{job="witan", instance="good"}', values: 1x15 0x15 }
    promql_expr_test:
      - expr: *fired
        eval_time: 29m
      - expr: *fired
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="WitanRetentionFailing", instance="archive"}', value: 1 }
          - { labels: '{alertname="WitanRetentionFailing", instance="backups"}', value: 1 }

  - name: WitanFileDescriptorsLow
    interval: 1m
    input_series:
      - { series: 'process_open_fds{job="witan", instance="bad"}', values: 900x30 }
      - { series: 'process_open_fds{job="witan", instance="good"}', values: 700x30 }
      - { series: 'process_max_fds{job="witan", instance="bad"}', values: 1024x30 }
      - { series: 'process_max_fds{job="witan", instance="good"}', values: 1024x30 }
    promql_expr_test:
      - expr: *fired
        eval_time: 4m
      - expr: *fired
        eval_time: 5m
        exp_samples: [{ labels: '{alertname="WitanFileDescriptorsLow", instance="bad"}', value: 1 }]

  - name: WitanCertificateExpiresSoon
    interval: 1m
    input_series:
      - { series: 'witan_tls_expires_soon{job="witan", instance="bad", side="peer", kind="ca", subject="CN=ca"}', values: 1x30 }
      - { series: 'witan_tls_expires_soon{job="witan", instance="good", side="peer", kind="ca", subject="CN=ca"}', values: 1 0x29 }
    promql_expr_test:
      - expr: *fired
        eval_time: 0m
      - expr: *fired
        eval_time: 1m
        exp_samples: [{ labels: '{alertname="WitanCertificateExpiresSoon", instance="bad"}', value: 1 }]

  - name: WitanTLSReloadFailed
    interval: 1m
    input_series:
      - { series: 'witan_tls_reload_failed{job="witan", instance="bad", side="peer"}', values: 1x30 }
      - { series: 'witan_tls_reload_failed{job="witan", instance="good", side="peer"}', values: 1x4 0x25 }
    promql_expr_test:
      - expr: *fired
        eval_time: 4m
      - expr: *fired
        eval_time: 5m
        exp_samples: [{ labels: '{alertname="WitanTLSReloadFailed", instance="bad"}', value: 1 }]

  - name: WitanGatewayWithoutMembers
    interval: 1m
    input_series:
      - { series: 'witan_gateway_members{job="witan", instance="bad"}', values: 3x30 }
      - { series: 'witan_gateway_members{job="witan", instance="good"}', values: 3x30 }
      - { series: 'witan_gateway_members_unhealthy{job="witan", instance="bad"}', values: 3x30 }
      - { series: 'witan_gateway_members_unhealthy{job="witan", instance="good"}', values: 2x30 }
    promql_expr_test:
      - expr: *fired
        eval_time: 0m
      - expr: *fired
        eval_time: 1m
        exp_samples: [{ labels: '{alertname="WitanGatewayWithoutMembers", instance="bad"}', value: 1 }]

  - name: WitanServiceDown
    interval: 1m
    input_series:
      - { series: 'witan_has_leader{job="witan", instance="a"}', values: 1x30 }
      - { series: 'witan_has_leader{job="witan", instance="cut-off"}', values: 0x30 }
      - { series: 'witan_service_instances{job="witan", instance="a", service="bad"}', values: 0x3 stale }
      - { series: 'witan_service_instances{job="witan", instance="a", service="good"}', values: 0 0 1x28 }
      - { series: 'witan_service_instances{job="witan", instance="cut-off", service="bad"}', values: 1x30 }
      - { series: 'witan_service_instances{job="witan", instance="cut-off", service="good"}', values: 0x30 }
      - { series: 'witan_unnamed_services{job="witan", instance="a", state="up"}', values: 5x30 }
      - { series: 'witan_unnamed_services{job="witan", instance="a", state="down"}', values: 0x4 1x25 }
    promql_expr_test:
      - expr: &down count by (service) (ALERTS{alertname="WitanServiceDown", alertstate="firing"})
        eval_time: 1m
      - expr: *down
        eval_time: 2m
        exp_samples: [{ labels: '{service="bad"}', value: 1 }]
      - expr: *down
        eval_time: 6m
      - expr: *down
        eval_time: 7m
        exp_samples: [{ labels: '{}', value: 1 }]

  - name: WitanServiceDown under the Prometheus Operator
    interval: 1m
    input_series:
      - { series: 'witan_has_leader{job="witan", instance="a", service="witan"}', values: 1x30 }
      - { series: 'witan_service_instances{job="witan", instance="a", service="witan", exported_service="shop"}', values: 0x30 }
      - { series: 'witan_service_instances{job="witan", instance="a", service="witan", exported_service="mail"}', values: 0x30 }
      - { series: 'witan_service_instances{job="witan", instance="a", service="witan", exported_service="good"}', values: 1x30 }
      - { series: 'witan_unnamed_services{job="witan", instance="a", service="witan", state="down"}', values: 1x30 }
    promql_expr_test:
      - expr: *down
        eval_time: 2m
        exp_samples: [{ labels: '{service="shop"}', value: 1 }, { labels: '{service="mail"}', value: 1 }, { labels: '{}', value: 1 }]

  - name: WitanMemberRestarting
    interval: 1m
    input_series:
      - { series: 'process_start_time_seconds{job="witan", instance="bad"}', values: 0 1 2 3 4x30 }
      - { series: 'process_start_time_seconds{job="witan", instance="fast"}', values: 0x3 1x30 }
      - { series: 'witan_recent_restarts{job="witan", instance="fast"}', values: 0x3 5x30 }
      - { series: 'process_start_time_seconds{job="witan", instance="good"}', values: 0 1 2 3x30 }
      - { series: 'witan_recent_restarts{job="witan", instance="good"}', values: 0 1 2 3x30 }
      - { series: 'process_start_time_seconds{job="other", instance="good"}', values: 0+1x30 }
    promql_expr_test:
      - expr: *fired
        eval_time: 3m
      - expr: *fired
        eval_time: 4m
        exp_samples:
          - { labels: '{alertname="WitanMemberRestarting", instance="bad"}', value: 1 }
          - { labels: '{alertname="WitanMemberRestarting", instance="fast"}', value: 1 }
      - expr: ALERTS
        eval_time: 15m

  - name: WitanTwoClusters
    interval: 1m
    input_series:
      - { series: 'witan_member_info{job="witan", instance="old", cluster_id="a"}', values: 1x30 }
      - { series: 'witan_member_info{job="witan", instance="restored", cluster_id="b"}', values: 1x30 }
      - { series: 'witan_member_info{job="witan-2", instance="recovered", cluster_id="c"}', values: 1x30 }
      - { series: 'witan_group_is_leader{job="witan-2", instance="recovered", group="meta"}', values: 1x30 }
      - { series: 'witan_group_is_leader{job="witan-2", instance="other", group="meta"}', values: 1x30 }
      - { series: 'witan_member_info{job="witan-3", instance="good", cluster_id="d"}', values: 1x30 }
      - { series: 'witan_member_info{job="witan-3", instance="next", cluster_id="d"}', values: 1x30 }
      - { series: 'witan_group_is_leader{job="witan-3", instance="good", group="meta"}', values: 1 0x30 }
      - { series: 'witan_group_is_leader{job="witan-3", instance="next", group="meta"}', values: 1x30 }
    promql_expr_test:
      - expr: *fired
        eval_time: 0m
      - expr: *fired
        eval_time: 1m
        exp_samples:
          - { labels: '{alertname="WitanTwoClusters", instance="old"}', value: 1 }
          - { labels: '{alertname="WitanTwoClusters", instance="restored"}', value: 1 }
          - { labels: '{alertname="WitanTwoClusters", instance="recovered"}', value: 1 }
