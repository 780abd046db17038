# Scrapes one BlockDB server. Run it with: prometheus --config.file=deploy/prometheus/prometheus.yml
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - blockdb-alerts.yml
  # Needs a job that scrapes the metrics file of "blockdb-cli follow".
  - blockdb-follow-alerts.yml

scrape_configs:
  - job_name: blockdb
    static_configs:
      - targets: ["localhost:8080"]
    # If reads need a token ([auth] require_auth_for_reads):
    # authorization:
    #   credentials_file: /etc/prometheus/blockdb-token
