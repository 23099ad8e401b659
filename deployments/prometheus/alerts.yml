# Alert rules. They need recording.yml; docs/alerts.md explains each one.
groups:
  - name: witan-alerts
    rules:
      - alert: WitanMemberDown
        expr: up{job=~".*witan.*"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} does not answer scrapes.'
          runbook_url: https://github.com/witan-kv/witan/blob/main/docs/alerts.md#witanmemberdown

      - alert: WitanMemberNotStarted
        expr: witan_build_info unless on (job, instance) (witan_member_info or witan_gateway_members)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} runs but has not joined its cluster.'
          runbook_url: https://github.com/witan-kv/witan/blob/main/docs/alerts.md#witanmembernotstarted

      # A member counts its restarts, also those between two scrapes. The start time covers gateways and failing starts.
      - alert: WitanMemberRestarting
        expr: >-
          (last_over_time(witan_recent_restarts[10m]) > 3 or changes(process_start_time_seconds{job=~".*witan.*"}[30m]) > 3)
          and changes(process_start_time_seconds[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} keeps restarting.'
          runbook_url: https://github.com/witan-kv/witan/blob/main/docs/alerts.md#witanmemberrestarting

      # A clone or a recovered member keeps the id of its cluster, and shows only as a second leader.
      - alert: WitanTwoClusters
        expr: >-
          witan_member_info and on (job) (
            count by (job) (count by (job, cluster_id) (witan_member_info)) > 1
            or sum by (job) (witan_group_is_leader{group="meta"}) > 1
          )
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'The job {{ $labels.job }} has several clusters: {{ $labels.instance }} is in cluster {{ $labels.cluster_id }}.'
          runbook_url: https://github.com/witan-kv/witan/blob/main/docs/alerts.md#witantwoclusters

      - alert: WitanNoLeader
        expr: witan_has_leader == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} knows no leader and cannot write.'
          runbook_url: https://github.com/witan-kv/witan/blob/main/docs/alerts.md#witannoleader

      - alert: WitanPeerUnreachable
        expr: witan_peer_up == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} does not hear from member {{ $labels.peer_id }} {{ $labels.peer }}.'
          runbook_url: https://github.com/witan-kv/witan/blob/main/docs/alerts.md#witanpeerunreachable

      - alert: WitanFrequentLeaderChanges
        expr: increase(witan_group_leader_changes_total[15m]) > 8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} sees frequent elections in group {{ $labels.group }}.'
          runbook_url: https://github.com/witan-kv/witan/blob/main/docs/alerts.md#witanfrequentleaderchanges

      - alert: WitanReplicaBehind
        expr: witan_group_applied_index < on (job, group) group_left group:witan_group_applied_index:max offset 2m
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is more than two minutes behind in group {{ $labels.group }}.'
          runbook_url: https://github.com/witan-kv/witan/blob/main/docs/alerts.md#witanreplicabehind

      - alert: WitanRequestsFailing
        expr: instance:witan_http_errors:rate5m / instance:witan_http_requests:rate5m > 0.05
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} fails more than 5 % of requests.'
          runbook_url: https://github.com/witan-kv/witan/blob/main/docs/alerts.md#witanrequestsfailing

      - alert: WitanV3CallsFailing
        expr: instance:witan_v3_errors:rate5m / instance:witan_v3_calls:rate5m > 0.05
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} fails more than 5 % of the calls of the v3 API.'
          runbook_url: https://github.com/witan-kv/witan/blob/main/docs/alerts.md#witanv3callsfailing

      - alert: WitanSlowWrites
        expr: instance:witan_proposal_duration_seconds:p99_5m > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Writes through {{ $labels.instance }} are slow.'
          description: '`witanctl top` shows who causes the load.'
          runbook_url: https://github.com/witan-kv/witan/blob/main/docs/alerts.md#witanslowwrites

      - alert: WitanSlowDisk
        expr: instance:witan_raft_log_fsync_duration_seconds:p99_5m > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The disk of {{ $labels.instance }} is slow.'
          description: '`witanctl top` shows who causes the load.'
          runbook_url: https://github.com/witan-kv/witan/blob/main/docs/alerts.md#witanslowdisk

      - alert: WitanDiskLow
        expr: witan_disk_free_bytes < 0.1 * witan_disk_size_bytes or witan_disk_free_bytes < 2 * witan_disk_required_bytes
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'The disk of {{ $labels.instance }} is filling up.'
          description: '`witanctl du` shows which keys take the space.'
          runbook_url: https://github.com/witan-kv/witan/blob/main/docs/alerts.md#witandisklow

      - alert: WitanReadOnly
        expr: witan_read_only == 1
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} refuses writes because its disk is nearly full.'
          description: '`witanctl du` shows which keys take the space.'
          runbook_url: https://github.com/witan-kv/witan/blob/main/docs/alerts.md#witanreadonly

      - alert: WitanQuotaLow
        expr: witan_v3_live_bytes / witan_v3_quota_bytes > 0.8
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The v3 keys on {{ $labels.instance }} take more than 80 % of their quota.'
          description: '`witanctl du` shows which keys take the space.'
          runbook_url: https://github.com/witan-kv/witan/blob/main/docs/alerts.md#witanquotalow

      - alert: WitanNoSpace
        expr: witan_v3_no_space == 1 unless witan_read_only == 1
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} refuses v3 puts with the alarm NOSPACE.'
          description: '`witanctl du` shows which keys take the space.'
          runbook_url: https://github.com/witan-kv/witan/blob/main/docs/alerts.md#witannospace

      - alert: WitanCorruptAlarm
        expr: witan_v3_corrupt == 1
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} refuses v3 writes with the alarm CORRUPT.'
          runbook_url: https://github.com/witan-kv/witan/blob/main/docs/alerts.md#witancorruptalarm

      - alert: WitanDataDiffers
        expr: witan_peer_data_differs == 1
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} and {{ $labels.peer }} hold different data.'
          runbook_url: https://github.com/witan-kv/witan/blob/main/docs/alerts.md#witandatadiffers

      - alert: WitanNoRecentBackup
        expr: witan_backup_age_seconds > 1.5 * witan_backup_interval_seconds
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has no recent backup.'
          runbook_url: https://github.com/witan-kv/witan/blob/main/docs/alerts.md#witannorecentbackup

      - alert: WitanBackupLost
        expr: witan_backup_newest_missing == 1 or witan_backup_newest_damaged == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The newest backup of {{ $labels.instance }} is missing or damaged.'
          runbook_url: https://github.com/witan-kv/witan/blob/main/docs/alerts.md#witanbackuplost

      - alert: WitanArchiveBehind
        expr: witan_archive_age_seconds > 30
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The archive of {{ $labels.instance }} lacks recent writes.'
          description: '`witanctl doctor` gives the cause.'
          runbook_url: https://github.com/witan-kv/witan/blob/main/docs/alerts.md#witanarchivebehind

      - alert: WitanArchiveGaps
        expr: witan_archive_recent_gap_seconds > 30
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'The archive of {{ $labels.instance }} has gaps in the last hour.'
          runbook_url: https://github.com/witan-kv/witan/blob/main/docs/alerts.md#witanarchivegaps

      - alert: WitanArchiveFilesLost
        expr: witan_archive_last_loss_age_seconds < 3600
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'Files have disappeared from the archive of {{ $labels.instance }}.'
          runbook_url: https://github.com/witan-kv/witan/blob/main/docs/alerts.md#witanarchivefileslost

      - alert: WitanRetentionFailing
        expr: witan_archive_retention_failing == 1 or witan_backup_retention_failing == 1
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot remove old backups or old files of its archive.'
          runbook_url: https://github.com/witan-kv/witan/blob/main/docs/alerts.md#witanretentionfailing

      - alert: WitanFileDescriptorsLow
        expr: process_open_fds{job=~".*witan.*"} / process_max_fds > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} uses more than 80 % of its file descriptors.'
          runbook_url: https://github.com/witan-kv/witan/blob/main/docs/alerts.md#witanfiledescriptorslow

      - alert: WitanCertificateExpiresSoon
        expr: witan_tls_expires_soon == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'On {{ $labels.instance }}, the {{ $labels.side }} {{ $labels.kind }} {{ $labels.subject }} expires soon or has expired.'
          runbook_url: https://github.com/witan-kv/witan/blob/main/docs/alerts.md#witancertificateexpiressoon

      - alert: WitanTLSReloadFailed
        expr: witan_tls_reload_failed == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot use a changed {{ $labels.side }} TLS file.'
          runbook_url: https://github.com/witan-kv/witan/blob/main/docs/alerts.md#witantlsreloadfailed

      - alert: WitanGatewayWithoutMembers
        expr: witan_gateway_members <= witan_gateway_members_unhealthy
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'Gateway {{ $labels.instance }} has no healthy member.'
          runbook_url: https://github.com/witan-kv/witan/blob/main/docs/alerts.md#witangatewaywithoutmembers

      # A member without a leader may have stale keys. Services whose names are protected share one alert.
      # The Prometheus Operator gives each target the label service, and witan's own then becomes exported_service.
      - alert: WitanServiceDown
        expr: >-
          count by (job, service) (
            label_replace(witan_service_instances == 0, "service", "$1", "exported_service", "(.+)")
            and on (job, instance) witan_has_leader == 1
          )
          or count by (job) (witan_unnamed_services{state="down"} > 0 and on (job, instance) witan_has_leader == 1)
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ with $labels.service }}The service {{ . }}{{ else }}A service{{ end }} has no instance.'
          runbook_url: https://github.com/witan-kv/witan/blob/main/docs/alerts.md#witanservicedown
