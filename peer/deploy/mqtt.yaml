# With this file added to compose.yaml, each peer is an MQTT broker, and together they are one:
#
#   export COMPOSE_FILE=compose.yaml:peer/deploy/mqtt.yaml
#   docker compose up -d --build --scale peer=6 --wait
#   docker compose port --index 1 peer 1883     # where clients on this machine find peer 1; 9001 is for WebSocket
#
# Other containers connect to peer:1883. Clients need no password: this mesh is open to its network in any case.
services:
  peer:
    environment:
      PEER_MQTT: 0.0.0.0:1883,ws://0.0.0.0:9001
      PEER_MQTT_ANONYMOUS: "true"
    ports: ["127.0.0.1::1883", "127.0.0.1::9001"]   # a free port for each replica
