# For the Prometheus of compose.yaml: it finds the peers by the name of their service.
global:
  scrape_interval: 5s
rule_files: [alerts.yaml]
scrape_configs:
  - job_name: hearsay
    dns_sd_configs:
      - {names: [peer], type: A, port: 9464, refresh_interval: 5s}
  - job_name: otel-collector
    static_configs:
      - targets: ["otel-collector:8888"]
  - job_name: span-metrics   # for Jaeger's Monitor tab
    static_configs:
      - targets: ["otel-collector:8889"]
