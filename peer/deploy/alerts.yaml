# Alerting rules for Prometheus. docs/alerts.md says what to do at each. Each mesh is a job of its own.
groups:
  - name: hearsay
    rules:
      # A target that is down has no metrics, so these rules remember what the alerts must know about it. Most read their
      # own last result. A range of three days lets Prometheus itself be off for a weekend.
      #
      # When each target last answered, and the name of its machine.
      - record: hearsay:last_answer:timestamp
        expr: >-
          topk by (job, instance) (1,
            max by (job, instance, hearsay_machine) (
              label_replace(timestamp(hearsay_alone_seconds), "hearsay_machine", "$1", "service_instance_id", "(.+)-.{4}"))
            or last_over_time(hearsay:last_answer:timestamp[3d]))
          and on (job, instance) up
      # The targets that a peer has listed as stopped or removed since their last answer. A peer may answer while it stops.
      - record: hearsay:stopped:timestamp
        expr: >-
          (hearsay:last_answer:timestamp < on (job, hearsay_machine) group_left ()
             30 + max by (job, hearsay_machine) (timestamp(hearsay_machine_away_seconds) - hearsay_machine_away_seconds{hearsay_state!="missing"})
           or hearsay:last_answer:timestamp == last_over_time(hearsay:stopped:timestamp[3d]))
          and on (job, instance) up == 0
      # When each running peer first answered. Each run has series of its own, which can outlast it if Prometheus restarts.
      - record: hearsay:first_answer:timestamp
        expr: >-
          (last_over_time(hearsay:first_answer:timestamp[3d]) or timestamp(hearsay_alone_seconds))
          and timestamp(hearsay_alone_seconds) >= on (job, instance) group_left () max by (job, instance) (timestamp(up))
      # The earliest of those times at each site.
      - record: hearsay:site_up:timestamp
        expr: min by (job) (hearsay:first_answer:timestamp)
      # The targets whose machine has begun to answer at another address, as a replaced pod does.
      - record: hearsay:moved:timestamp
        expr: >-
          hearsay:last_answer:timestamp < on (job, hearsay_machine) group_left ()
            max by (job, hearsay_machine) (
              label_replace(hearsay:first_answer:timestamp{service_instance_id=~".+-.{4}"}, "hearsay_machine", "$1", "service_instance_id", "(.+)-.{4}"))
      # The targets that have not stopped cleanly: a peer that still runs would have seen the stop, or a peer saw them vanish.
      - record: hearsay:failed:timestamp
        expr: >-
          (hearsay:last_answer:timestamp >= on (job) group_left () hearsay:site_up:timestamp
           or hearsay:last_answer:timestamp < on (job, hearsay_machine) group_left ()
             30 + max by (job, hearsay_machine) (timestamp(hearsay_machine_vanished_seconds) - hearsay_machine_vanished_seconds))
          and on (job, instance) up == 0
          unless on (job, instance) hearsay:stopped:timestamp
          unless on (job, instance) hearsay:moved:timestamp

      # The last report of a replaced peer lingers for up to five minutes, with a root that the others have left. So the alert
      # begins only if two roots were both reported before and after one moment. That moment is 70 seconds ago, which allows for
      # one scrape a minute, or five minutes ago for rarer scrapes. The alert then lasts while there are two roots.
      - alert: HearsayMeshSplit
        expr: >-
          count by (job) (group by (job, hearsay_root) (hearsay_mesh_root)) > 1
          and on (job) (
            count by (job) (group by (job, hearsay_root) (hearsay_mesh_root and last_over_time(hearsay_mesh_root[70s]))
              and on (job, hearsay_root) hearsay_mesh_root offset 70s) > 1
            or count by (job) (group by (job, hearsay_root) (hearsay_mesh_root) and on (job, hearsay_root) hearsay_mesh_root offset 5m) > 1
            or ALERTS{alertname="HearsayMeshSplit", alertstate="firing"})
        for: 20s
        labels: {severity: critical}
        annotations:
          summary: The mesh {{ $labels.job }} is in {{ $value }} parts
          description: >-
            Messages do not pass between the parts. Compare hearsay_mesh_root of the peers, then look at the network
            between those that differ. The parts join by themselves, and exchange what is still kept.
      # Discovery by DNS drops dead targets. The alert then lasts eight days, which is longer than the default retention.
      - alert: HearsaySiteDown
        expr: group by (job) (hearsay:last_answer:timestamp or last_over_time(hearsay:site_up:timestamp[8d])) unless on (job) up == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: No peer of the mesh {{ $labels.job }} answers
          description: The site is off, or Prometheus cannot reach it. If it is switched off each night, mute this alert for those hours.
      # No peer sees how the last machine of a site stops, so that machine gets only the warning HearsayMachineMissing.
      - alert: HearsayPeerDown
        expr: up == 0 and on (job, instance) hearsay:failed:timestamp
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The peer at {{ $labels.instance }} does not answer"
          description: It has crashed or lost power, or Prometheus cannot reach it. Start it before the others' retention is over.
      # A peer that is restarted after each crash is never down for long. Five runs are more than an upgrade and a change of settings need.
      - alert: HearsayPeerCrashLooping
        expr: >-
          count by (job, instance, hearsay_machine) (
            label_replace(last_over_time(hearsay_alone_seconds[15m]), "hearsay_machine", "$1", "service_instance_id", "(.+)-.{4}")) >= 5
        labels: {severity: critical}
        annotations:
          summary: "The peer at {{ $labels.instance }} has had {{ $value }} runs within 15 minutes"
          description: It probably keeps crashing. `journalctl -u hearsay` on its machine shows how each run ended.
      - alert: HearsayMachineMissing
        expr: >-
          max by (job, hearsay_machine) (hearsay_machine_away_seconds{hearsay_state="missing"})
          unless on (job, hearsay_machine) hearsay:stopped:timestamp
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.hearsay_machine }} has been missing for {{ $value | humanizeDuration }}"
          description: Its peer does not answer the others, and they did not see it stop. Check its power, its service and its network.
      - alert: HearsayMachineStoppedLong
        expr: >-
          max by (job, hearsay_machine) (hearsay_machine_away_seconds{hearsay_state="stopped"})
          > on (job) group_left () max by (job) (hearsay_retention_expected_seconds) / 2
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.hearsay_machine }} was stopped {{ $value | humanizeDuration }} ago, which is over half of the retention"
          description: Start it before its messages expire. If it is retired, remove it with `hearsay members --remove`.
      - alert: HearsayTargetUnknown
        expr: >-
          up == 0 and on (job) hearsay:site_up:timestamp
          unless on (job, instance) hearsay:failed:timestamp
          unless on (job, instance)
            (hearsay:last_answer:timestamp and on (job, hearsay_machine) hearsay_machine_away_seconds{hearsay_state!="removed"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The target {{ $labels.instance }} does not answer, and the mesh does not list it as absent"
          description: It has never answered, it was removed, or the mesh has forgotten it. Start it, open its port, or delete the target.
      # Discovery by DNS drops a dead peer, and its `up` with it. Targets are counted, since a replaced peer may get another address.
      # Its two addresses can overlap, so the former size counts only targets that were scraped side by side for two minutes.
      - alert: HearsayPeersVanished
        expr: >-
          (max_over_time((count by (job) (last_over_time(up[2m]) and up offset 4m))[1h:1m])
           - (count by (job) (up) or 0 * count by (job) (last_over_time(up[1h]))) > 0)
          and on (job) last_over_time(hearsay_alone_seconds[1d])
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The mesh {{ $labels.job }} has lost {{ $value }} of its peers within the last hour
          description: Service discovery no longer lists them. If the mesh was made smaller on purpose, this ends within the hour.
      # The only running peer of a site is alone with good reason. The machines that it lists as absent have alerts of their own.
      - alert: HearsayPeerAlone
        expr: >-
          hearsay_alone_seconds > 60
          unless on (job) (count by (job) (hearsay_alone_seconds) == 1 and on (job) hearsay_machine_away_seconds)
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
      - alert: HearsayMachineSlow
        expr: max by (job, hearsay_machine) (hearsay_machine_slow) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.hearsay_machine }} cannot keep up, and slows all publishers down"
          description: >-
            Give it a faster network connection, processor or disk, send frequent readings as transient messages,
            or move it to a mesh of its own and bridge only the topics that it needs.
      # Each run of a peer has series of its own, and increase() does not count the first value of a series. A reader is told
      # right after a restart, before the first scrape. So a new series that is above 0 counts too.
      - alert: HearsayMessagesLost
        expr: >-
          increase(hearsay_messages_lost_total[10m]) > 0
          or (last_over_time(hearsay_messages_lost_total[10m]) > 0 unless last_over_time(hearsay_messages_lost_total[1d] offset 10m))
          or increase(hearsay_messages_dropped_total{hearsay_reason="slow-reader"}[10m]) > 0
          or (last_over_time(hearsay_messages_dropped_total{hearsay_reason="slow-reader"}[10m]) > 0
              unless last_over_time(hearsay_messages_dropped_total{hearsay_reason="slow-reader"}[1d] offset 10m))
          or ignoring (hearsay_reason) increase(hearsay_losses_known_total[10m]) > 0
          or ignoring (hearsay_reason)
            (last_over_time(hearsay_losses_known_total[10m]) > 0 unless last_over_time(hearsay_losses_known_total[1d] offset 10m))
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.service_instance_id }} or one of its readers has missed messages"
          description: >-
            Usually it was away, or its reader was slow, for longer than messages are kept: see --retain and --retain-bytes.
            The peer's log has the cause.
      - alert: HearsayMessagesPossiblyLost
        expr: >-
          increase(hearsay_losses_possible_total[10m]) > 0
          or (last_over_time(hearsay_losses_possible_total[10m]) > 0 unless last_over_time(hearsay_losses_possible_total[1d] offset 10m))
        labels: {severity: warning}
        annotations:
          summary: "A reader at {{ $labels.service_instance_id }} may have missed messages"
          description: >-
            The peer knows of no lost message, but cannot rule a loss out. Its log has the cause in a line with "gap:",
            and the runbook says how to decide.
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
          summary: "Readers are about to miss messages ({{ $value }}, as {{ $labels.service_instance_id }} sees it)"
          description: >-
            The oldest message that waits for a named reader or an MQTT session has used three quarters of its time in the log.
            `hearsay readers` names the reader. Start it, speed it up, or remove it.
      # This rule and the next ignore a reader whose machine is stopped. A reader that restarts has no error for a moment.
      - alert: HearsayReaderFailing
        expr: >-
          max by (job, hearsay_reader, hearsay_kind) (last_over_time(hearsay_reader_halted{hearsay_state="failing"}[2m]))
          unless on (job, hearsay_reader, hearsay_kind) (hearsay_reader_halted{hearsay_kind="reader"}
            and on (job, hearsay_machine) (hearsay_machine_away_seconds{hearsay_state="stopped"} or hearsay:stopped:timestamp))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.hearsay_reader }} is stuck at a message that it cannot handle"
          description: "`hearsay readers` has its machine and its last error."
      - alert: HearsayReaderBehind
        expr: >-
          max by (job, hearsay_reader, hearsay_kind) (hearsay_reader_lag_seconds{hearsay_kind!="mqtt"}) > 600
          unless on (job, hearsay_reader, hearsay_kind) (hearsay_reader_halted{hearsay_kind="reader"}
            and on (job, hearsay_machine) (hearsay_machine_away_seconds{hearsay_state="stopped"} or hearsay:stopped:timestamp))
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
          summary: "Disconnected readers have missed messages ({{ $value }} in all)"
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
      # The counter includes a bridge's refusals, which need no second alert.
      - alert: HearsayWorkGivenUp
        expr: >-
          (increase(hearsay_messages_given_up_total[10m]) > 0
           or (last_over_time(hearsay_messages_given_up_total[10m]) > 0 unless last_over_time(hearsay_messages_given_up_total[1d] offset 10m)))
          unless last_over_time(hearsay_messages_given_up_total[10m]) == last_over_time(hearsay_bridge_refused_total[10m])
        labels: {severity: critical}
        annotations:
          summary: "A reader at {{ $labels.service_instance_id }} discards messages that it cannot handle"
          description: "`hearsay health` on its machine has the last error. Fix the handler, and replay the dead letters."
      - alert: HearsayDiskNearlyFull
        expr: hearsay_disk_free_bytes / hearsay_disk_capacity_bytes < 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Only {{ $value | humanizePercentage }} of the disk of {{ $labels.service_instance_id }} is free"
          description: When it is full, only the neighbors' disks store new messages. Make room on the file system that has the data folder.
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
