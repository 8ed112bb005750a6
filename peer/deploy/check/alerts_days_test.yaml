# Cases about hours and days for `promtool test rules`, which TestAlerts runs. An hour has 15 samples.
rule_files: [../alerts.yaml]
evaluation_interval: 4m
tests:
  - name: a dead site fires for longer than the default retention, even if discovery drops its targets
    interval: 4m
    input_series:
      - {series: 'up{job="shop", instance="office"}', values: '1x4 0x2600'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="office", service_instance_id="office-0a1b"}', values: '0x4 stale'}
      - {series: 'up{job="dns", instance="a"}', values: '1x4 stale'}
      - {series: 'hearsay_alone_seconds{job="dns", instance="a"}', values: '0x4 stale'}
    promql_expr_test:
      - expr: group by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 7d2h
        exp_samples:
          - {labels: '{alertname="HearsaySiteDown", job="shop"}', value: 1}
          - {labels: '{alertname="HearsaySiteDown", job="dns"}', value: 1}
  - name: a stopped till is silent for a weekend, warns at half of the retention, and is never critical
    interval: 4m
    input_series:
      - {series: 'up{job="shop", instance="office"}', values: '1x2600'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="office", service_instance_id="office-0a1b"}', values: '0x2600'}
      - {series: 'up{job="shop", instance="till"}', values: '1x4 0x2600'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="till", service_instance_id="till-0a1b"}', values: '0x4 stale'}
      - {series: 'hearsay_machine_away_seconds{job="shop", hearsay_machine="till", hearsay_state="stopped"}', values: '_x5 30+240x2519 stale'}
      - {series: 'hearsay_retention_expected_seconds{job="shop"}', values: '604800x2600'}
    promql_expr_test:
      - expr: group by (alertname, instance) (max_over_time(ALERTS{alertstate="firing"}[3d]))
        eval_time: 3d
        exp_samples: []
      - expr: group by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 3d13h
        exp_samples:
          - {labels: '{alertname="HearsayMachineStoppedLong"}', value: 1}
      - expr: group by (alertname, instance) (max_over_time(ALERTS{alertstate="firing"}[7d2h]))
        eval_time: 7d2h
        exp_samples:
          - {labels: '{alertname="HearsayMachineStoppedLong"}', value: 1}
          - {labels: '{alertname="HearsayTargetUnknown", instance="till"}', value: 1}
  - name: the first machine of the morning misses the others, and only the one that no peer saw stop warns
    interval: 4m
    input_series:
      - {series: 'up{job="shop", instance="till"}', values: '1x4 0x144 1x30'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="till", service_instance_id="till-0a1b"}', values: '0x4 stale'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="till", service_instance_id="till-0002"}', values: '_x150 0+240x30'}
      - {series: 'up{job="shop", instance="box"}', values: '1x9 0x170'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="box", service_instance_id="box-0a1b"}', values: '0x9 stale'}
      - {series: 'up{job="shop", instance="office"}', values: '1x14 0x165'}
      - {series: 'hearsay_alone_seconds{job="shop", instance="office", service_instance_id="office-0a1b"}', values: '0x14 stale'}
      - {series: 'hearsay_machine_away_seconds{job="shop", hearsay_machine="till", hearsay_state="stopped"}', values: '_x5 30+240x9 stale'}
      - {series: 'hearsay_machine_away_seconds{job="shop", hearsay_machine="box", hearsay_state="stopped"}', values: '_x10 30+240x4 stale'}
      - {series: 'hearsay_machine_away_seconds{job="shop", hearsay_machine="box", hearsay_state="missing"}', values: '_x150 30+240x30'}
      - {series: 'hearsay_machine_away_seconds{job="shop", hearsay_machine="office", hearsay_state="missing"}', values: '_x150 30+240x30'}
    promql_expr_test:
      - expr: group by (alertname, instance) (max_over_time(ALERTS{alertstate="firing"}[10h12m]))
        eval_time: 10h12m
        exp_samples:
          - {labels: '{alertname="HearsaySiteDown"}', value: 1}
      - expr: group by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 11h8m
        exp_samples:
          - {labels: '{alertname="HearsayMachineMissing"}', value: 1}
