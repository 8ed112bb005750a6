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
    # The tab opens on the first service in the alphabet and on its server spans, and has no setting for either. After a
    # fault that service is the lab, whose spans are internal. So they count as server spans here, and the tab shows the faults.
    metric_relabel_configs:
      - {source_labels: [service_name], regex: lab, target_label: span_kind, replacement: SPAN_KIND_SERVER}
      # The title of a message's trace has a part of the payload, and would be a new series for each message.
      - {source_labels: [span_name], regex: 'send ".*"', action: drop}
