# With this file added to the project's compose.yaml, two programs of your own join the stack:
#
#   export COMPOSE_FILE=compose.yaml:docs/examples/traced/compose.yaml
#   docker compose build shipping && docker compose up -d --wait
#   docker compose run --rm checkout
#
# A service needs only the address of the peers' API, and that of the collector. Port 4318 takes OTLP over HTTP.
x-program: &program
  image: ${PEER_IMAGE:-hearsay-peer}-traced
  pull_policy: never
  environment:
    PEER_URL: http://peer:7070
    OTEL_EXPORTER_OTLP_ENDPOINT: http://otel-collector:4317
    OTEL_BSP_SCHEDULE_DELAY: "200"
    NO_PROXY: peer,otel-collector   # Docker may pass on an office's proxy, which cannot reach them

services:
  shipping:
    <<: *program
    build: {context: ., dockerfile: docs/examples/traced/Dockerfile}
    command: [/shipping]
    restart: unless-stopped
    depends_on:
      peer: {condition: service_healthy}

  checkout:
    <<: *program
    profiles: [checkout]   # it runs once for each order
    command: [/checkout]
