# Scrapes the cluster of `make demo`:
#
#   prometheus --config.file deployments/prometheus/prometheus.yml
#
# For a cluster with TLS, use prometheus-tls.yml.
# The rules expect one job for each cluster, with "witan" in its name.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [recording.yml, alerts.yml]

scrape_configs:
  - job_name: witan
    static_configs:
      - targets: [127.0.0.1:2379, 127.0.0.1:22379, 127.0.0.1:32379]
