# Cases for `promtool test rules`, which TestAlerts runs.
rule_files: [../alerts.yaml]
evaluation_interval: 1m
tests:
  - name: a counter that is above 0 at its first scrape fires for ten minutes
    interval: 1m
    input_series:
      - {series: 'hearsay_messages_lost_total{service_instance_id="lost"}', values: '_x20 3x30'}
      - {series: 'hearsay_messages_dropped_total{service_instance_id="missed", hearsay_reason="slow-reader"}', values: '_x20 20x30'}
      - {series: 'hearsay_losses_known_total{service_instance_id="gap"}', values: '_x20 1x30'}
      - {series: 'hearsay_losses_known_total{service_instance_id="stopped"}', values: '_x20 1 stale'}
    promql_expr_test:
      - expr: count by (service_instance_id) (ALERTS{alertname="HearsayMessagesLost", alertstate="firing"})
        eval_time: 25m
        exp_samples:
          - {labels: '{service_instance_id="lost"}', value: 1}
          - {labels: '{service_instance_id="missed"}', value: 1}
          - {labels: '{service_instance_id="gap"}', value: 1}
          - {labels: '{service_instance_id="stopped"}', value: 1}
      - {expr: ALERTS, eval_time: 32m, exp_samples: []}
  - name: a counter that rises fires
    interval: 1m
    input_series:
      - {series: 'hearsay_losses_known_total{service_instance_id="gap"}', values: '0x20 1x30'}
      - {series: 'hearsay_messages_lost_total{service_instance_id="gap"}', values: '0x20 1x30'}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 19m, exp_samples: []}
      - {expr: count(ALERTS), eval_time: 22m, exp_samples: [{labels: '{}', value: 1}]}
  - name: zeros, other reasons and an old loss behind a pause in scraping do not fire
    interval: 1m
    input_series:
      - {series: 'hearsay_reader_gaps_total{service_instance_id="new"}', values: '_x40 0x20'}
      - {series: 'hearsay_messages_dropped_total{service_instance_id="new", hearsay_reason="gap"}', values: '_x40 5x20'}
      - {series: 'hearsay_messages_lost_total{service_instance_id="old"}', values: '7x15 _x25 7x20'}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 45m, exp_samples: []}
  - name: links that go on flapping fire, and a fault that passes does not
    interval: 1m
    input_series:
      - {series: 'hearsay_links_flapping{service_instance_id="lasts"}', values: '0x4 1x10'}
      - {series: 'hearsay_links_flapping{service_instance_id="passes"}', values: '0x5 1 1 0x7'}
    promql_expr_test:
      - expr: count by (service_instance_id) (max_over_time(ALERTS{alertname="HearsayLinksFlapping", alertstate="firing"}[14m]))
        eval_time: 14m
        exp_samples: [{labels: '{service_instance_id="lasts"}', value: 1}]
  - name: a machine that goes on slowing the others fires once, and a burst does not
    interval: 1m
    input_series:
      - {series: 'hearsay_machine_slow{service_instance_id="cam", hearsay_machine="panel"}', values: '_x4 1x10'}
      - {series: 'hearsay_machine_slow{service_instance_id="vision", hearsay_machine="panel"}', values: '_x4 1x10'}
      - {series: 'hearsay_machine_slow{service_instance_id="cam", hearsay_machine="till"}', values: '1 stale'}
    promql_expr_test:
      - expr: count by (hearsay_machine) (max_over_time(ALERTS{alertname="HearsayMachineSlow", alertstate="firing"}[14m]))
        eval_time: 14m
        exp_samples: [{labels: '{hearsay_machine="panel"}', value: 1}]
  - name: a disk that goes on failing fires, and so does damage
    interval: 1m
    input_series:
      - {series: 'hearsay_disk_failing{service_instance_id="lasts"}', values: '0x4 1x10'}
      - {series: 'hearsay_disk_failing{service_instance_id="passes"}', values: '0x5 1 0x8'}
      - {series: 'hearsay_disk_messages_skipped_total{service_instance_id="slow"}', values: '0x5 9x9'}
      - {series: 'hearsay_disk_damaged_bytes{service_instance_id="damaged"}', values: '170x14'}
      - {series: 'hearsay_disk_damaged_bytes{service_instance_id="lasts"}', values: '0x14'}
    promql_expr_test:
      - expr: count by (alertname, service_instance_id) (max_over_time(ALERTS{alertstate="firing"}[14m]))
        eval_time: 14m
        exp_samples:
          - {labels: '{alertname="HearsayDiskFailing", service_instance_id="lasts"}', value: 1}
          - {labels: '{alertname="HearsayDiskFailing", service_instance_id="slow"}', value: 1}
          - {labels: '{alertname="HearsayDiskDamaged", service_instance_id="damaged"}', value: 1}
  - name: a peer that stays down fires, and neither a restart nor another job does
    interval: 1m
    input_series:
      - {series: 'up{job="mesh", instance="down"}', values: '1x4 0x10'}
      - {series: 'up{job="mesh", instance="restarts"}', values: '1x5 0 1x8'}
      - {series: 'up{job="other", instance="other"}', values: '0x14'}
      - {series: 'hearsay_alone_seconds{job="mesh", instance="restarts"}', values: '0x5 stale 0x8'}
      - {series: 'hearsay_alone_seconds{job="mesh", instance="down"}', values: '0x4 stale'}
    promql_expr_test:
      - expr: count by (alertname, instance) (max_over_time(ALERTS{alertstate="firing"}[14m]))
        eval_time: 14m
        exp_samples: [{labels: '{alertname="HearsayPeerDown", instance="down"}', value: 1}]
  - name: peers that vanish from discovery fire for an hour, also the last one, and one with a new address does not
    interval: 1m
    input_series:
      - {series: 'up{job="fewer", instance="a"}', values: '1x80'}
      - {series: 'up{job="fewer", instance="b"}', values: '1x4 stale'}
      - {series: 'up{job="none", instance="a"}', values: '1x4 stale'}
      - {series: 'up{job="moved", instance="a"}', values: '1x4 stale'}
      - {series: 'up{job="moved", instance="b"}', values: '_x6 1x74'}
      - {series: 'up{job="other", instance="a"}', values: '1x4 stale'}
      - {series: 'hearsay_alone_seconds{job="fewer", instance="a"}', values: '0x4 stale'}
      - {series: 'hearsay_alone_seconds{job="none", instance="a"}', values: '0x4 stale'}
      - {series: 'hearsay_alone_seconds{job="moved", instance="a"}', values: '0x4 stale'}
    promql_expr_test:
      - expr: count by (alertname, job) (max_over_time(ALERTS{alertstate="firing"}[20m]))
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="HearsayPeersVanished", job="fewer"}', value: 1}
          - {labels: '{alertname="HearsayPeersVanished", job="none"}', value: 1}
          - {labels: '{alertname="HearsaySiteDown", job="none"}', value: 1}
      - {expr: 'ALERTS{alertname="HearsayPeersVanished"}', eval_time: 70m, exp_samples: []}
  - name: a retention that size cuts short fires
    interval: 1m
    input_series:
      - {series: 'hearsay_retention_limit_seconds{service_instance_id="short"}', values: '604800x9'}
      - {series: 'hearsay_retention_expected_seconds{service_instance_id="short"}', values: '604800x4 1440x4'}
      - {series: 'hearsay_retention_limit_seconds{service_instance_id="whole"}', values: '600x9'}
      - {series: 'hearsay_retention_expected_seconds{service_instance_id="whole"}', values: '600x9'}
    promql_expr_test:
      - expr: count by (alertname, service_instance_id) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples: [{labels: '{alertname="HearsayRetentionShort", service_instance_id="short"}', value: 1}]
  - name: a reader that is ten minutes behind fires once, by its name, and a session does not
    interval: 1m
    input_series:
      - {series: 'hearsay_reader_lag_seconds{service_instance_id="a", hearsay_reader="billing", hearsay_kind="reader"}', values: '0+120x9'}
      - {series: 'hearsay_reader_lag_seconds{service_instance_id="b", hearsay_reader="billing", hearsay_kind="reader"}', values: '0+120x9'}
      - {series: 'hearsay_reader_lag_seconds{service_instance_id="a", hearsay_reader="audit", hearsay_kind="reader"}', values: '0+60x9'}
      - {series: 'hearsay_reader_lag_seconds{service_instance_id="a", hearsay_reader="panel", hearsay_kind="mqtt"}', values: '0+120x9'}
    promql_expr_test:
      - expr: count by (alertname, hearsay_reader) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples: [{labels: '{alertname="HearsayReaderBehind", hearsay_reader="billing"}', value: 1}]
  - name: the loss of a stopped reader fires once
    interval: 1m
    input_series:
      - {series: 'hearsay_readers_with_loss{service_instance_id="a"}', values: '0x4 1x4'}
      - {series: 'hearsay_readers_with_loss{service_instance_id="b"}', values: '0x4 1x4'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples: [{labels: '{alertname="HearsayReaderLoss"}', value: 1}]
  - name: a reader at risk fires
    interval: 1m
    input_series:
      - {series: 'hearsay_readers_at_risk{service_instance_id="short"}', values: '0x4 1x4'}
      - {series: 'hearsay_readers_at_risk{service_instance_id="whole"}', values: '0x9'}
    promql_expr_test:
      - expr: count by (alertname, service_instance_id) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples: [{labels: '{alertname="HearsayReaderAtRisk", service_instance_id="short"}', value: 1}]
  - name: a bridge that stays down or behind fires, and so do its refusals and losses
    interval: 1m
    input_series:
      - {series: 'hearsay_bridge_down_seconds{service_instance_id="down"}', values: '0x4 1+60x10'}
      - {series: 'hearsay_bridge_down_seconds{service_instance_id="passes"}', values: '0x5 20 0x8'}
      - {series: 'hearsay_bridge_down_seconds{service_instance_id="behind"}', values: '0x14'}
      - {series: 'hearsay_bridge_behind_seconds{service_instance_id="behind"}', values: '0x4 90x10'}
      - {series: 'hearsay_bridge_stuck_seconds{service_instance_id="stuck"}', values: '0x4 5+60x10'}
      - {series: 'hearsay_bridge_refused_total{service_instance_id="refused"}', values: '0x5 1x9'}
      - {series: 'hearsay_losses_possible_total{service_instance_id="shop"}', values: '0x5 1x9'}
      - {series: 'hearsay_losses_possible_total{service_instance_id="office"}', values: '0x5 1x9'}
    promql_expr_test:
      - expr: count by (alertname, service_instance_id) (max_over_time(ALERTS{alertstate="firing"}[14m]))
        eval_time: 14m
        exp_samples:
          - {labels: '{alertname="HearsayBridgeDown", service_instance_id="down"}', value: 1}
          - {labels: '{alertname="HearsayBridgeDown", service_instance_id="behind"}', value: 1}
          - {labels: '{alertname="HearsayBridgeDown", service_instance_id="stuck"}', value: 1}
          - {labels: '{alertname="HearsayBridgeRefused", service_instance_id="refused"}', value: 1}
          - {labels: '{alertname="HearsayMessagesPossiblyLost", service_instance_id="shop"}', value: 1}
          - {labels: '{alertname="HearsayMessagesPossiblyLost", service_instance_id="office"}', value: 1}
  - name: a stopped till fires nothing, not for its reader and not for the peer that stays alone
    interval: 1m
    input_series:
      - {series: 'up{job="shop", instance="office"}', values: '1x60'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="office", service_instance_id="office-0a1b"}', values: '0x4 30+60x55'}
      - {series: 'up{job="shop", instance="till"}', values: '1x4 0x55'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="till", service_instance_id="till-0a1b"}', values: '0x4 stale'}
      - {series: 'hearsay_machine_away_seconds{job="shop", hearsay_machine="till", hearsay_state="stopped"}', values: '_x5 30+60x55'}
      - {series: 'hearsay_reader_lag_seconds{job="shop", hearsay_reader="mirror", hearsay_kind="reader"}', values: '0+60x60'}
      - {series: 'hearsay_reader_halted{job="shop", hearsay_reader="mirror", hearsay_kind="reader", hearsay_machine="till", hearsay_state="disconnected"}', values: '_x5 1x55'}
    promql_expr_test:
      - expr: group by (alertname, instance) (max_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 1h
        exp_samples: []
  - name: an outdated report of a stop does not excuse a crash
    interval: 1m
    input_series:
      - {series: 'up{job="shop", instance="office"}', values: '1x60'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="office", service_instance_id="office-0a1b"}', values: '0x60'}
      - {series: 'up{job="shop", instance="till"}', values: '1x4 0x55'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="till", service_instance_id="till-0a1b"}', values: '0x4 stale'}
      - {series: 'hearsay_machine_away_seconds{job="shop", hearsay_machine="till", hearsay_state="stopped"}', values: '3600+60x60'}
    promql_expr_test:
      - expr: group by (alertname, instance) (max_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 1h
        exp_samples:
          - {labels: '{alertname="HearsayPeerDown", instance="till"}', value: 1}
  - name: a crash after a clean restart fires
    interval: 1m
    input_series:
      - {series: 'up{job="shop", instance="office"}', values: '1x60'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="office", service_instance_id="office-0a1b"}', values: '0x60'}
      - {series: 'up{job="shop", instance="till"}', values: '1x4 0x4 1x4 0x45'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="till", service_instance_id="till-0a1b"}', values: '0x4 stale _x4 0x4 stale'}
      - {series: 'hearsay_machine_away_seconds{job="shop", hearsay_machine="till", hearsay_state="stopped"}', values: '_x5 30+60x4 stale'}
      - {series: 'hearsay_machine_away_seconds{job="shop", hearsay_machine="till", hearsay_state="missing"}', values: '_x15 30+60x45'}
    promql_expr_test:
      - expr: group by (alertname, instance) (max_over_time(ALERTS{alertstate="firing"}[14m]))
        eval_time: 14m
        exp_samples: []
      - expr: group by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 17m
        exp_samples:
          - {labels: '{alertname="HearsayPeerDown", instance="till"}', value: 1}
      - expr: group by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 31m
        exp_samples:
          - {labels: '{alertname="HearsayPeerDown", instance="till"}', value: 1}
          - {labels: '{alertname="HearsayMachineMissing"}', value: 1}
  - name: the last machine to stop only warns, although the site was off for just a minute
    interval: 1m
    input_series:
      - {series: 'up{job="shop", instance="till"}', values: '1x4 0x85'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="till", service_instance_id="till-0001"}', values: '0x4 stale'}
      - {series: 'up{job="shop", instance="office"}', values: '1x3 0x1 1x84'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="office", service_instance_id="office-0001"}', values: '0x3 stale'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="office", service_instance_id="office-0002"}', values: '_x6 0x84'}
      - {series: 'hearsay_machine_away_seconds{job="shop", hearsay_machine="till", hearsay_state="missing"}', values: '_x6 10+60x84'}
    promql_expr_test:
      - expr: group by (alertname, instance) (max_over_time(ALERTS{alertstate="firing"}[90m]))
        eval_time: 90m
        exp_samples:
          - {labels: '{alertname="HearsayMachineMissing"}', value: 1}
  - name: a shift change only warns, even with a report of an earlier crash
    interval: 1m
    input_series:
      - {series: 'up{job="shop", instance="till"}', values: '1x4 0x85'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="till", service_instance_id="till-0001"}', values: '0x4 stale'}
      - {series: 'up{job="shop", instance="office"}', values: '0x4 1x85'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="office", service_instance_id="office-0001"}', values: '_x5 0x85'}
      - {series: 'hearsay_machine_away_seconds{job="shop", hearsay_machine="till", hearsay_state="missing"}', values: '_x5 3600+60x85'}
      - {series: 'hearsay_machine_vanished_seconds{job="shop", hearsay_machine="till"}', values: '_x5 3600+60x85'}
    promql_expr_test:
      - expr: group by (alertname, instance) (max_over_time(ALERTS{alertstate="firing"}[90m]))
        eval_time: 90m
        exp_samples:
          - {labels: '{alertname="HearsayMachineMissing"}', value: 1}
  - name: the last machine to stop warns even if the mesh has forgotten it
    interval: 1m
    input_series:
      - {series: 'up{job="shop", instance="till"}', values: '1x4 0x85'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="till", service_instance_id="till-0001"}', values: '0x4 stale'}
      - {series: 'up{job="shop", instance="office"}', values: '1x3 0x1 1x84'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="office", service_instance_id="office-0001"}', values: '0x3 stale'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="office", service_instance_id="office-0002"}', values: '_x6 0x84'}
    promql_expr_test:
      - expr: group by (alertname, instance) (max_over_time(ALERTS{alertstate="firing"}[15m]))
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="HearsayTargetUnknown", instance="till"}', value: 1}
  - name: a run that ended while Prometheus restarted is no witness
    interval: 1m
    input_series:
      - {series: 'up{job="shop", instance="till"}', values: '1x4 0x85'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="till", service_instance_id="till-0001"}', values: '0x4 stale'}
      - {series: 'up{job="shop", instance="office"}', values: '1x20'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="office", service_instance_id="office-0001"}', values: '0x4'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="office", service_instance_id="office-0002"}', values: '_x5 0x15'}
      - {series: 'hearsay_machine_away_seconds{job="shop", hearsay_machine="till", hearsay_state="missing"}', values: '_x5 10+60x15'}
    promql_expr_test:
      - expr: group by (alertname, instance) (max_over_time(ALERTS{alertstate="firing"}[20m]))
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="HearsayMachineMissing"}', value: 1}
  - name: a crash fires after a gap in the scrapes
    interval: 1m
    input_series:
      - {series: 'up{job="shop", instance="till"}', values: '1x4 stale _x9 0x5'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="till", service_instance_id="till-0001"}', values: '0x4 stale'}
      - {series: 'up{job="shop", instance="office"}', values: '1x4 stale _x9 1x5'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="office", service_instance_id="office-0001"}', values: '0x4 stale _x9 0x5'}
    promql_expr_test:
      - expr: group by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 17m
        exp_samples:
          - {labels: '{alertname="HearsayPeerDown", instance="till"}', value: 1}
  - name: a crash fires although the peer that saw it has restarted
    interval: 1m
    input_series:
      - {series: 'up{job="shop", instance="till"}', values: '1x4 0x85'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="till", service_instance_id="till-0001"}', values: '0x4 stale'}
      - {series: 'up{job="shop", instance="office"}', values: '1x10'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="office", service_instance_id="office-0001"}', values: '0x4 stale'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="office", service_instance_id="office-0002"}', values: '_x5 0x5'}
      - {series: 'hearsay_machine_away_seconds{job="shop", hearsay_machine="till", hearsay_state="missing"}', values: '_x5 50+60x5'}
      - {series: 'hearsay_machine_vanished_seconds{job="shop", hearsay_machine="till"}', values: '_x5 50+60x5'}
    promql_expr_test:
      - expr: group by (alertname, instance) (max_over_time(ALERTS{alertstate="firing"}[7m]))
        eval_time: 7m
        exp_samples:
          - {labels: '{alertname="HearsayPeerDown", instance="till"}', value: 1}
  - name: a crash loop fires, and three restarts do not
    interval: 1m
    input_series:
      - {series: 'up{job="shop", instance="till"}', values: '1x10'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="till", service_instance_id="till-0001"}', values: '_x1 0 stale'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="till", service_instance_id="till-0002"}', values: '_x2 0 stale'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="till", service_instance_id="till-0003"}', values: '_x3 0 stale'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="till", service_instance_id="till-0004"}', values: '_x4 0 stale'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="till", service_instance_id="till-0005"}', values: '_x5 0 stale'}
      - {series: 'up{job="shop", instance="office"}', values: '1x10'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="office", service_instance_id="office-0001"}', values: '_x1 0 stale'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="office", service_instance_id="office-0002"}', values: '_x2 0 stale'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="office", service_instance_id="office-0003"}', values: '_x3 0 stale'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="office", service_instance_id="office-0004"}', values: '_x4 0 stale'}
    promql_expr_test:
      - expr: group by (alertname, instance) (max_over_time(ALERTS{alertstate="firing"}[6m]))
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="HearsayPeerCrashLooping", instance="till"}', value: 1}
  - name: a retired machine and one that is not yet installed only warn
    interval: 1m
    input_series:
      - {series: 'up{job="shop", instance="office"}', values: '1x60'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="office", service_instance_id="office-0a1b"}', values: '0x60'}
      - {series: 'up{job="shop", instance="till"}', values: '1x4 0x55'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="till", service_instance_id="till-0a1b"}', values: '0x4 stale'}
      - {series: 'hearsay_machine_away_seconds{job="shop", hearsay_machine="till", hearsay_state="removed"}', values: '_x5 30+60x9 stale'}
      - {series: 'up{job="shop", instance="new"}', values: '0x60'}
    promql_expr_test:
      - expr: group by (alertname, instance) (max_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 1h
        exp_samples:
          - {labels: '{alertname="HearsayTargetUnknown", instance="till"}', value: 1}
          - {labels: '{alertname="HearsayTargetUnknown", instance="new"}', value: 1}
  - name: a reader that fails fires without any lag, and so does a disconnected one with lag
    interval: 1m
    input_series:
      - {series: 'up{job="shop", instance="office"}', values: '1x60'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="office", service_instance_id="office-0a1b"}', values: '0x60'}
      - {series: 'hearsay_reader_lag_seconds{job="shop", hearsay_reader="mirror", hearsay_kind="reader"}', values: '0x60'}
      - {series: 'hearsay_reader_halted{job="shop", hearsay_reader="mirror", hearsay_kind="reader", hearsay_machine="office", hearsay_state="failing"}', values: '_x5 1x55'}
      - {series: 'hearsay_reader_lag_seconds{job="shop", hearsay_reader="sales", hearsay_kind="reader"}', values: '0+60x60'}
      - {series: 'hearsay_reader_halted{job="shop", hearsay_reader="sales", hearsay_kind="reader", hearsay_machine="office", hearsay_state="disconnected"}', values: '_x5 1x55'}
    promql_expr_test:
      - expr: group by (alertname, hearsay_reader) (max_over_time(ALERTS{alertstate="firing"}[20m]))
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="HearsayReaderFailing", hearsay_reader="mirror"}', value: 1}
          - {labels: '{alertname="HearsayReaderBehind", hearsay_reader="sales"}', value: 1}
  - name: a gap is either a known loss or a possible one
    interval: 1m
    input_series:
      - {series: 'hearsay_reader_gaps_total{instance="proven"}', values: '0x5 1x9'}
      - {series: 'hearsay_losses_known_total{instance="proven"}', values: '0x5 1x9'}
      - {series: 'hearsay_losses_possible_total{instance="proven"}', values: '0x15'}
      - {series: 'hearsay_reader_gaps_total{instance="unproven"}', values: '0x5 1x9'}
      - {series: 'hearsay_mqtt_missed_total{instance="unproven"}', values: '0x5 1x9'}
      - {series: 'hearsay_losses_possible_total{instance="unproven"}', values: '0x5 1x9'}
    promql_expr_test:
      - expr: group by (alertname, instance) (max_over_time(ALERTS{alertstate="firing"}[14m]))
        eval_time: 14m
        exp_samples:
          - {labels: '{alertname="HearsayMessagesLost", instance="proven"}', value: 1}
          - {labels: '{alertname="HearsayMessagesPossiblyLost", instance="unproven"}', value: 1}
  - name: work that is given up fires once
    interval: 1m
    input_series:
      - {series: 'hearsay_messages_given_up_total{instance="worker"}', values: '0x5 1x9'}
      - {series: 'hearsay_messages_given_up_total{instance="bridge"}', values: '0x5 1x9'}
      - {series: 'hearsay_bridge_refused_total{instance="bridge"}', values: '0x5 1x9'}
    promql_expr_test:
      - expr: group by (alertname, instance) (max_over_time(ALERTS{alertstate="firing"}[14m]))
        eval_time: 14m
        exp_samples:
          - {labels: '{alertname="HearsayWorkGivenUp", instance="worker"}', value: 1}
          - {labels: '{alertname="HearsayBridgeRefused", instance="bridge"}', value: 1}
  - name: a nearly full disk fires
    interval: 1m
    input_series:
      - {series: 'hearsay_disk_free_bytes{instance="full"}', values: '9x9'}
      - {series: 'hearsay_disk_capacity_bytes{instance="full"}', values: '100x9'}
      - {series: 'hearsay_disk_free_bytes{instance="fine"}', values: '11x9'}
      - {series: 'hearsay_disk_capacity_bytes{instance="fine"}', values: '100x9'}
    promql_expr_test:
      - expr: group by (alertname, instance) (max_over_time(ALERTS{alertstate="firing"}[9m]))
        eval_time: 9m
        exp_samples:
          - {labels: '{alertname="HearsayDiskNearlyFull", instance="full"}', value: 1}
