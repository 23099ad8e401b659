# Scrapes the cluster of docs/operations.md, or any other with TLS. Put its ca.crt beside this file.
# The rules expect one job for each cluster, with "witan" in its name.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [recording.yml, alerts.yml]

scrape_configs:
  - job_name: witan
    scheme: https
    tls_config:
      ca_file: ca.crt
      # Only for members that demand a client certificate:
      # cert_file: prometheus.crt
      # key_file: prometheus.key
    static_configs:
      - targets: [10.0.0.1:2379, 10.0.0.2:2379, 10.0.0.3:2379]
