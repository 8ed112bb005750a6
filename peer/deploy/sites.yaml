# With this file added to compose.yaml, its peers are a head office, and a second mesh is a shop with a bridge to it:
#
#   export COMPOSE_FILE=compose.yaml:peer/deploy/sites.yaml
#   docker compose up -d --build --scale peer=2 --wait
#   docker compose exec shop /peer send --topic sales/milk 2     # Jaeger shows its trace at both sites
#   docker compose logs peer                                     # there it is on shops/7/sales/milk
#   docker compose exec peer /peer send --keep --topic prices/milk 1.09
#   docker compose exec shop /peer get prices/milk
#
# The lab shows the head office. Real sites need data folders, TLS and a password.
services:
  peer:
    environment:
      PEER_MQTT: 0.0.0.0:1883
      PEER_MQTT_ANONYMOUS: "true"

  shop:   # one replica holds the bridge, and the other stands by
    extends: {file: compose.yaml, service: peer}
    build: !reset null   # the service peer builds the image
    environment:
      PEER_GROUP: 239.255.77.78:49152   # or on one network the two meshes would become one
      PEER_ALLOW_HOST: shop
      PEER_BRIDGE: peer:1883
      PEER_BRIDGE_ID: shop7
      PEER_BRIDGE_OUT: sales/#=shops/7/
      PEER_BRIDGE_IN: prices/#
    depends_on: [peer]
    deploy:
      replicas: 2
