# Takes traces, metrics and logs over OTLP, from the peers and from your own services. It hands the traces to Jaeger and to the
# lab, and makes metrics of them for Jaeger's Monitor tab.
#
# The peers of compose.yaml put the start of each message into their spans. If you add an exporter for a backend that must not
# get payloads, or scrape this collector from there, set PEER_TRACE_PAYLOADS=false.
receivers:
  otlp:
    protocols:
      grpc:
        endpoint: 0.0.0.0:4317
      http:
        endpoint: 0.0.0.0:4318

processors:
  # First in every pipeline: at the limit it refuses data, and the peers keep their spans and try again.
  memory_limiter:
    check_interval: 1s
    limit_mib: 192
    spike_limit_mib: 48
  # All peers report service.name=peer, as replicas should. Jaeger colours, groups and draws its
  # dependency graph by service name alone, so here, and only for traces, each peer gets its own.
  # That is its name, which a restart keeps. A peer that reports none gets its instance ID.
  # Other services keep their names. Only a peer has hearsay.id, so only a peer gets the two attributes that are inserted from it, and
  # an update changes only an attribute that exists.
  resource/peer:
    attributes:
      - {key: hearsay.service, from_attribute: hearsay.id, action: insert}
      - {key: hearsay.service, from_attribute: service.name, action: update}
      - {key: hearsay.rename, from_attribute: hearsay.id, action: insert}
      - {key: hearsay.rename, from_attribute: service.instance.id, action: update}
      - {key: hearsay.rename, from_attribute: hearsay.name, action: update}
      - {key: service.name, from_attribute: hearsay.rename, action: upsert}
      - {key: hearsay.rename, action: delete}
      # Peers on one machine have one clock: told so, Jaeger does not warn of skew between them.
      - {key: host.id, from_attribute: hearsay.boot_id, action: insert}
      - {key: ip, from_attribute: host.id, action: insert}
  # Short, so that a person who has just sent a message finds its trace.
  batch:
    timeout: 200ms
    # Spans of about 500 bytes. Without a maximum a batch outgrows the 4 MiB that gRPC takes, and all of it is lost.
    send_batch_size: 1024
    send_batch_max_size: 1024

connectors:
  # Counts and times the spans that Jaeger gets, under the service names that Jaeger has.
  span_metrics:
    metrics_flush_interval: 5s
    # The default buckets begin at 2 ms, and a hop takes microseconds.
    histogram: {unit: ms, explicit: {buckets: [50us, 100us, 250us, 1ms, 5ms, 25ms, 100ms, 1s, 10s]}}
    # A service that puts IDs into the names of its spans must not fill the memory. Further names share one series.
    aggregation_cardinality_limit: 1000
    metrics_expiration: 1h   # of a process that has ended

exporters:
  otlp_grpc:
    endpoint: jaeger:4317
    tls:
      insecure: true
    retry_on_failure:
      initial_interval: 1s
      max_interval: 5s
      max_elapsed_time: 0s   # for ever: the queue is the bound
    # Both queues count spans, and together they stay below the memory limit. So a dead Jaeger does not cost the lab its
    # spans, nor the other way round. Beyond a queue's size the newest are dropped and counted.
    sending_queue:
      num_consumers: 2
      sizer: items
      queue_size: 30000
  # The lab may not be there: what it does not take at once is gone, and Jaeger has its own queue. By HTTP, since gRPC
  # would stay away from one that comes back for up to two minutes.
  otlp_http/lab:
    endpoint: http://lab:4318
    timeout: 5s
    retry_on_failure:
      enabled: false
    sending_queue:
      num_consumers: 1
      sizer: items
      queue_size: 15000
  # The Prometheus of `--profile metrics` scrapes this.
  prometheus:
    endpoint: 0.0.0.0:8889
  debug:
    verbosity: basic

extensions:
  health_check:
    endpoint: 0.0.0.0:13133

service:
  extensions: [health_check]
  telemetry:
    # What it drops: otelcol_exporter_enqueue_failed_spans and otelcol_exporter_send_failed_spans, at :8888/metrics.
    metrics:
      readers:
        - pull:
            exporter:
              prometheus: {host: 0.0.0.0, port: 8888}
    logs:
      # Without a lab, or without Jaeger, each batch that is not taken would say so in forty lines.
      disable_stacktrace: true
      sampling: {enabled: true, tick: 1m, initial: 3, thereafter: 0}   # of each line, three a minute
  pipelines:
    traces:
      receivers: [otlp]
      processors: [memory_limiter, resource/peer, batch]
      exporters: [otlp_grpc, span_metrics]
    traces/lab:
      receivers: [otlp]
      processors: [memory_limiter, batch]
      exporters: [otlp_http/lab]
    metrics:
      receivers: [otlp]
      processors: [memory_limiter, batch]
      exporters: [debug]
    metrics/spans:
      receivers: [span_metrics]
      exporters: [prometheus]
    logs:
      receivers: [otlp]
      processors: [memory_limiter, batch]
      exporters: [debug]
