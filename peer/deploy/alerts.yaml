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
      # A job counts as a mesh if one of its targets was a peer within the last day.
      - alert: HearsayPeerDown
        expr: up == 0 and on (job) last_over_time(hearsay_alone_seconds[1d])
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The peer at {{ $labels.instance }} does not answer"
          description: Its process or its machine is down, or Prometheus cannot reach it. Start it before the others' retention is over.
      # Discovery by DNS drops a dead peer, and its `up` with it. Targets are counted, since a replaced peer may get another address.
      - alert: HearsayPeersVanished
        expr: >-
          (max_over_time((count by (job) (up))[1h:1m])
           - (count by (job) (up) or 0 * max_over_time((count by (job) (up))[1h:1m])) > 0)
          and on (job) last_over_time(hearsay_alone_seconds[1d])
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The mesh {{ $labels.job }} has {{ $value }} fewer peers than within the last hour
          description: Service discovery no longer lists them. If the mesh was made smaller on purpose, this ends within the hour.
      - alert: HearsayPeerAlone
        expr: hearsay_alone_seconds > 60
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.service_instance_id }} has had no link for {{ $value | humanizeDuration }}"
          description: Its log and `hearsay health` say what it has seen. `hearsay doctor` on its machine checks the way to the mesh.
      # The metric stays at 1 for a minute after the last loss, so a fault that has passed does not fire.
      - alert: HearsayLinksFlapping
        expr: hearsay_links_flapping > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The links of {{ $labels.service_instance_id }} come and go"
          description: >-
            Messages may not reach it. Often the path drops large frames: run `hearsay doctor` on its machine, and compare the MTU.
      # Each run of a peer has series of its own, and increase() does not count the first value of a series. A reader is told
      # right after a restart, before the first scrape. So a new series that is above 0 counts too.
      - alert: HearsayMessagesLost
        expr: >-
          increase(hearsay_messages_lost_total[10m]) > 0
          or (last_over_time(hearsay_messages_lost_total[10m]) > 0 unless last_over_time(hearsay_messages_lost_total[1d] offset 10m))
          or increase(hearsay_messages_dropped_total{hearsay_reason="slow-reader"}[10m]) > 0
          or (last_over_time(hearsay_messages_dropped_total{hearsay_reason="slow-reader"}[10m]) > 0
              unless last_over_time(hearsay_messages_dropped_total{hearsay_reason="slow-reader"}[1d] offset 10m))
          or increase(hearsay_reader_gaps_total[10m]) > 0
          or (last_over_time(hearsay_reader_gaps_total[10m]) > 0 unless last_over_time(hearsay_reader_gaps_total[1d] offset 10m))
          or increase(hearsay_bridge_missed_total[10m]) > 0
          or (last_over_time(hearsay_bridge_missed_total[10m]) > 0 unless last_over_time(hearsay_bridge_missed_total[1d] offset 10m))
          or increase(hearsay_mqtt_missed_total[10m]) > 0
          or (last_over_time(hearsay_mqtt_missed_total[10m]) > 0 unless last_over_time(hearsay_mqtt_missed_total[1d] offset 10m))
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.service_instance_id }} missed messages, or may have"
          description: >-
            It was away, or its reader was slow, for longer than messages are kept: see --retain and --retain-bytes. Or a reader
            was told of a gap, as after a restart of all peers: the peer's log has the cause.
      - alert: HearsayRetentionShort
        expr: hearsay_retention_expected_seconds < hearsay_retention_limit_seconds
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.service_instance_id }} keeps messages for only {{ $value | humanizeDuration }}"
          description: >-
            The traffic fills --retain-bytes before --retain is over. A reader or peer that is away for longer misses messages.
            Raise --retain-bytes on all peers, publish less, or lower --retain.
      - alert: HearsayReaderAtRisk
        expr: hearsay_readers_at_risk > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} readers are about to miss messages, as {{ $labels.service_instance_id }} sees it"
          description: >-
            The oldest message that waits for a named reader or an MQTT session has used three quarters of its time in the log.
            `hearsay readers` names the reader. Start it, speed it up, or remove it.
      - alert: HearsayReaderBehind
        expr: max by (job, hearsay_reader, hearsay_kind) (hearsay_reader_lag_seconds{hearsay_kind!="mqtt"}) > 600
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.hearsay_reader }} is {{ $value | humanizeDuration }} behind"
          description: "`hearsay readers` says whether it has stopped, is out of reach or fails, and has its last error."
      - alert: HearsayReaderLoss
        expr: max by (job) (hearsay_readers_with_loss) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} readers that are not connected have missed messages"
          description: "`hearsay readers` names them. Start them, or remove them."
      - alert: HearsayBridgeDown
        expr: hearsay_bridge_down_seconds > 0 or hearsay_bridge_stuck_seconds > 0 or hearsay_bridge_behind_seconds > 60
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The bridge of {{ $labels.service_instance_id }} is down, stuck or behind"
          description: Messages wait for as long as the retention. `hearsay health` on its machine has the last error.
      - alert: HearsayBridgeRefused
        expr: >-
          increase(hearsay_bridge_refused_total[10m]) > 0
          or (last_over_time(hearsay_bridge_refused_total[10m]) > 0 unless last_over_time(hearsay_bridge_refused_total[1d] offset 10m))
        labels: {severity: critical}
        annotations:
          summary: "The bridge of {{ $labels.service_instance_id }} passes over messages"
          description: One end refuses them, often by its ACL. `hearsay health` on its machine names the last one, and why. Replay the dead letters.
      - alert: HearsayDiskFailing
        expr: hearsay_disk_failing > 0 or increase(hearsay_disk_messages_skipped_total[10m]) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.service_instance_id }} does not save all messages"
          description: Its disk is full, broken or too slow, and its senders may get errors. Its log has the cause.
      - alert: HearsayDiskDamaged
        expr: hearsay_disk_damaged_bytes > 0 or hearsay_disk_segments_missing > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.service_instance_id }} found damage in its data folder"
          description: Neighbors repair what they have. `hearsay data check` on its machine shows the extent. Check the disk.
