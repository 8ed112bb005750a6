# Takes traces, metrics and logs from every peer over OTLP, and hands the traces to Jaeger and to the lab.
receivers:
  otlp:
    protocols:
      grpc:
        endpoint: 0.0.0.0:4317

processors:
  # First in every pipeline: at the limit it refuses data, and the peers keep their spans and try again.
  memory_limiter:
    check_interval: 1s
    limit_mib: 192
    spike_limit_mib: 48
  # All peers report service.name=peer, as replicas should. Jaeger colours, groups and draws its
  # dependency graph by service name alone, so here, and only for traces, each peer gets its own.
  # That is its name, which a restart keeps. Peers before 0.4.0 report none, and get their instance ID.
  resource/peer:
    attributes:
      - {key: hearsay.service, from_attribute: service.name, action: upsert}
      - {key: service.name, from_attribute: service.instance.id, action: upsert}
      - {key: service.name, from_attribute: hearsay.name, action: upsert}
      # Peers on one machine have one clock: told so, Jaeger does not warn of skew between them.
      - {key: ip, from_attribute: host.id, action: insert}
  # Short, so that a person who has just sent a message finds its trace.
  batch:
    timeout: 200ms
    # Spans of about 500 bytes. Without a maximum a batch outgrows the 4 MiB that gRPC takes, and all of it is lost.
    send_batch_size: 1024
    send_batch_max_size: 1024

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
      exporters: [otlp_grpc]
    traces/lab:
      receivers: [otlp]
      processors: [memory_limiter, batch]
      exporters: [otlp_http/lab]
    metrics:
      receivers: [otlp]
      processors: [memory_limiter, batch]
      exporters: [debug]
    logs:
      receivers: [otlp]
      processors: [memory_limiter, batch]
      exporters: [debug]
