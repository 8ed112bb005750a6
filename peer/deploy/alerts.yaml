# Alerting rules for Prometheus. docs/alerts.md says what to do at each. Each mesh is a job of its own.
groups:
  - name: hearsay
    rules:
      - alert: HearsayMeshSplit
        expr: count by (job) (count by (job, hearsay_root) (hearsay_mesh_root)) > 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The mesh {{ $labels.job }} is in {{ $value }} parts
          description: >-
            Messages do not pass between the parts. Compare hearsay_mesh_root of the peers, then look at the network
            between those that differ. The parts join by themselves, and exchange what is still kept.
      - alert: HearsayPeerAlone
        expr: hearsay_alone_seconds > 60
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.service_instance_id }} has had no link for {{ $value | humanizeDuration }}"
          description: Can its UDP port for discovery and the TCP ports of the others be reached? Has it the right key?
      - alert: HearsayMessagesLost
        expr: increase(hearsay_messages_lost_total[10m]) > 0 or increase(hearsay_messages_dropped_total{hearsay_reason="slow-reader"}[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.service_instance_id }} missed messages"
          description: It was away, or its reader was slow, for longer than messages are kept. See --retain and --retain-bytes.
