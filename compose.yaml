# A mesh of peers, each in a container of its own, a lab that shows them on http://127.0.0.1:7700, and their traces on
# http://127.0.0.1:16686
#
#   docker compose up --scale peer=6     # the log ends with two traces, and with commands that send a message and kill a peer
#   echo LAB_SOCKET=/var/run/docker.sock >> .env && docker compose up -d --wait lab     # so that the lab can break them, too
#   docker compose --profile metrics up -d     # and Prometheus on http://127.0.0.1:9090, with alerts, and Jaeger's Monitor tab
#
# It needs Compose 2.30 or later. docs/reference/install.md has the facts on proxies, Podman and a second checkout.
# LAB_PORT, JAEGER_PORT and PROMETHEUS_PORT move the pages. peer/deploy has files that add a key (keyed.yaml), a disk
# (data.yaml), MQTT (mqtt.yaml) and a second site (sites.yaml), and those for a Swarm and for Kubernetes.
name: hearsay

x-locked-down: &locked-down
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  logging:   # a peer prints every message, which would fill the disk
    driver: json-file
    options: {max-size: 10m, max-file: "2"}

# Docker passes an office's HTTP proxy to every container, and that proxy cannot reach the other containers. Some programs
# read only the lower-case variable.
x-no-proxy: &no-proxy
  NO_PROXY: &direct localhost,127.0.0.1,peer,otel-collector,jaeger,lab,prometheus${NO_PROXY:+,}${NO_PROXY:-}
  no_proxy: *direct

# Compose mounts a configuration file with the owner, the mode and the SELinux label that it has in the checkout. After a
# clone under umask 077, only its owner and root can read it. The mounts are read-only, as the rest of the container is.
x-reads-checkout: &reads-checkout
  user: "0"
  cap_add: [DAC_OVERRIDE]
  security_opt: &unlabeled ["no-new-privileges:true", "label=disable"]

services:
  peer:
    <<: *locked-down
    build: .
    image: ${PEER_IMAGE:-hearsay-peer}
    pull_policy: never   # it is built here, and no registry is asked
    stdin_open: true
    environment:
      <<: *no-proxy
      OTEL_EXPORTER_OTLP_ENDPOINT: http://otel-collector:4317
      OTEL_BSP_SCHEDULE_DELAY: "200"   # milliseconds: a trace can be read as soon as it has been made
      # Messages a second that are traced in the whole mesh, after a burst of 1,000. Jaeger forgets its oldest trace for each
      # new one; at this rate it keeps a heal for more than ten minutes, whatever the load.
      PEER_TRACE_LIMIT: ${PEER_TRACE_LIMIT:-10}
      # Spans have the first 64 bytes of a message, as long as they go to this collector. keyed.yaml turns that off.
      PEER_TRACE_PAYLOADS: ${PEER_TRACE_PAYLOADS:-http://otel-collector:4317}
      # With the default of 3, six peers hold nearly all possible links, and a kill would seldom lead to a new one.
      PEER_LINKS: "2"
      PEER_LOG_LEVEL: ${PEER_LOG_LEVEL:-warn}   # the lab's log has the joins and losses; info adds a line for each link
      PEER_EXPECT_OPEN: "true"   # the lab warns once that the mesh has no key, in place of two warnings from each peer
      GOMEMLIMIT: 160MiB   # garbage is collected before the limit below is met
      # So that the lab sees the peers. Whoever is in this network can have a link with any of them, and so hear and say
      # all that its API lets him.
      PEER_HTTP: 0.0.0.0:7070
      PEER_ALLOW_HOST: peer   # for Node's fetch in another service, which looks like a browser
      PEER_METRICS: 0.0.0.0:9464
    healthcheck:
      test: ["CMD", "/peer", "health"]
      interval: 5s   # a check costs a tenth of a second of one core
      timeout: 10s   # a busy machine takes seconds to start the check
      start_period: 5s
      # No start_interval: Compose v2 refuses it where the engine is older than 25.
    stop_grace_period: 25s   # a peer with the last copy stays for up to 20 s; if all stop together, none waits
    depends_on: [otel-collector]
    deploy:
      replicas: 6
      resources:
        limits:
          memory: 192M   # 64 MiB of retained messages, 32 that a slow reader has not printed, 18 of spans, and the rest

  otel-collector:
    <<: [*reads-checkout, *locked-down]
    image: otel/opentelemetry-collector-contrib:0.162.0
    attach: false   # `docker compose logs otel-collector` has its log
    configs:
      - source: otel-collector
        target: /etc/otelcol-contrib/config.yaml
    environment:
      <<: *no-proxy
      GOMEMLIMIT: 128MiB   # below the point at which its memory limiter refuses data
      GRPC_ENABLE_TXT_SERVICE_CONFIG: "false"   # Under some VPNs, the look-up of Jaeger's TXT record gets no answer.
    # Without a check, `up --wait` succeeds while the collector restarts for ever. The image has no other program to run.
    healthcheck:
      test: ["CMD", "/otelcol-contrib", "validate", "--config=/etc/otelcol-contrib/config.yaml"]
      interval: 5s
      timeout: 20s   # a busy machine takes seconds to load so large a program
    depends_on: [jaeger]
    deploy:
      resources:
        limits:
          memory: 384M   # 256 for the collector, and the rest for its check

  jaeger:
    <<: *locked-down
    # The page of 2.13.0 is unreadable in dark mode (jaeger-ui 3203, 3276). 2.14.0 and 2.15 have faults of their own
    # (jaeger-ui 3282, jaeger 8066).
    image: jaegertracing/jaeger:2.12.0
    tmpfs: [/tmp]   # the image declares a volume there, which each `down` would leave behind
    attach: false
    # Not its own traces among ours, and no more of ours than fit into the memory below. It counts traces, and a message's
    # trace has a span for each peer: keep JAEGER_TRACES times the number of peers below 500,000.
    command:
      - --set=extensions.jaeger_query.enable_tracing=false
      - --set=extensions.jaeger_storage.backends.some_storage.memory.max_traces=${JAEGER_TRACES:-10000}
      # The Monitor tab asks Prometheus. Without that, only this tab is empty.
      - --set=extensions.jaeger_query.storage.metrics=spm
      - --set=extensions.jaeger_storage.metric_backends.spm.prometheus.endpoint=http://prometheus:9090
      - --set=extensions.jaeger_storage.metric_backends.spm.prometheus.normalize_calls=true
      - --set=extensions.jaeger_storage.metric_backends.spm.prometheus.normalize_duration=true
    environment:
      <<: *no-proxy
      GOMEMLIMIT: 1700MiB
    healthcheck:   # it only shows that the container stays up
      test: ["CMD", "/cmd/jaeger/jaeger-linux", "version"]
      interval: 5s
      timeout: 20s
    ports: ["127.0.0.1:${JAEGER_PORT:-16686}:16686"]
    deploy:
      resources:
        limits:
          memory: 2G

  # It looks at the peers by their API, and gets its traces from the collector. To break something it needs the Docker
  # socket, and to be root to open it: then the lab has power over this machine, and whoever has the address that its log
  # shows has power over the peers. Other containers are not served.
  lab:
    <<: *locked-down
    build:
      context: .
      dockerfile: lab/Dockerfile
    image: ${LAB_IMAGE:-hearsay-lab}
    pull_policy: never
    user: ${LAB_USER:-${LAB_SOCKET:+0}}   # root with the socket, and else the image's own user
    security_opt: *unlabeled   # SELinux would keep it from the socket
    environment:
      <<: *no-proxy
      GOMEMLIMIT: 320MiB
      LAB_PORT: ${LAB_PORT:-7700}   # the same inside, so that the lab's log says the page's address
      LAB_GATEWAY: ${LAB_GATEWAY:-}   # only for an engine that forwards the port from an address that the lab refuses
      LAB_JAEGER: http://127.0.0.1:${JAEGER_PORT:-16686}   # as a browser on this machine calls it
      LAB_FAULTS_TO: http://otel-collector:4317
      LAB_HELLO: ${LAB_HELLO:-true}   # one message, hidden from readers, so that Jaeger has a message's trace
      LAB_STACK: ${COMPOSE_PROJECT_NAME:-hearsay}   # for the container's name in the command that the log suggests
    tmpfs: [/tmp]   # where `docker compose exec lab /lab status` finds the lab
    volumes: ["${LAB_SOCKET:-/dev/null}:/var/run/docker.sock"]
    ports: ["127.0.0.1:${LAB_PORT:-7700}:${LAB_PORT:-7700}"]
    healthcheck:
      test: ["CMD", "/lab", "status"]
      interval: 5s
      timeout: 10s   # a busy machine takes seconds to start the check
      start_period: 5s
    stop_grace_period: 5s
    deploy:
      resources:
        limits:
          memory: 384M   # 64 MiB of traces, ten minutes of what happened, and the rest

  # `peer listen` with a shell for --exec, which the peer's image lacks:
  #   docker compose run --build --rm handler 'orders/#' --exec cat
  handler:
    <<: *locked-down
    profiles: [handler]
    build:
      context: peer/deploy
      dockerfile: shell.Dockerfile
      args:
        PEER_IMAGE: ${PEER_IMAGE:-hearsay-peer}
    image: ${PEER_IMAGE:-hearsay-peer}-shell
    pull_policy: never
    environment:
      <<: *no-proxy
      PEER_VIA: peer:7070
      OTEL_EXPORTER_OTLP_ENDPOINT: http://otel-collector:4317
      OTEL_BSP_SCHEDULE_DELAY: "200"
    hostname: handler   # its service in Jaeger is handler-listen

  prometheus:
    <<: [*reads-checkout, *locked-down]
    profiles: [metrics]
    image: prom/prometheus:v3.5.5
    attach: false
    command:
      - --config.file=/etc/prometheus/prometheus.yaml
      - --storage.tsdb.path=/prometheus
      - --storage.tsdb.retention.size=200MB
      - --enable-feature=exemplar-storage
    configs:
      - {source: prometheus, target: /etc/prometheus/prometheus.yaml}
      - {source: alerts, target: /etc/prometheus/alerts.yaml}
    tmpfs: [/prometheus]
    healthcheck:   # it only shows that the container stays up
      test: ["CMD", "/bin/prometheus", "--version"]
      interval: 5s
      timeout: 20s
    ports: ["127.0.0.1:${PROMETHEUS_PORT:-9090}:9090"]
    deploy:
      resources:
        limits:
          memory: 512M

configs:
  otel-collector:
    file: ./otel-collector.yaml
  prometheus:
    file: ./peer/deploy/prometheus.yaml
  alerts:
    file: ./peer/deploy/alerts.yaml

networks:
  default:
    attachable: true
