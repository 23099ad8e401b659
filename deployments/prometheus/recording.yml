# Recording rules. alerts.yml needs them; the dashboard does not.
groups:
  - name: witan-recording
    rules:
      - record: instance:witan_http_requests:rate5m
        expr: sum by (job, instance) (rate(witan_http_requests_total{route=~"/v2/.*"}[5m]))

      # 501 is a read-only gateway's answer to a write, which is the client's mistake.
      - record: instance:witan_http_errors:rate5m
        expr: |
          sum by (job, instance) (rate(witan_http_requests_total{route=~"/v2/.*", code=~"5..", code!="501"}[5m]))
            or 0 * instance:witan_http_requests:rate5m

      # The v3 API in all its encodings. Streams and locks end with an error when their client gives up.
      - record: instance:witan_v3_calls:rate5m
        expr: sum by (job, instance) (rate(witan_http_requests_total{route=~"grpc|/v3.*", method!="WATCH"}[5m]))

      - record: instance:witan_v3_errors:rate5m
        expr: |
          sum by (job, instance) (rate(witan_http_requests_total{route=~"grpc|/v3.*", method!="WATCH", code=~"5..", code!="501"}[5m]))
            or 0 * instance:witan_v3_calls:rate5m

      - record: instance:witan_proposal_duration_seconds:p99_5m
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(witan_proposal_duration_seconds_bucket[5m])))

      - record: instance:witan_raft_log_fsync_duration_seconds:p99_5m
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(witan_raft_log_fsync_duration_seconds_bucket[5m])))

      - record: group:witan_group_applied_index:max
        expr: max by (job, group) (witan_group_applied_index)
