# With this file added to compose.yaml, each peer saves its messages for seven days:
#
#   export COMPOSE_FILE=compose.yaml:peer/deploy/data.yaml
#   docker compose up -d --build --scale peer=6 --wait
#   docker compose exec peer /peer data check /data/peer-1
#
# The replicas share one volume, in which each has the folder of its name. So peer-3 finds its messages again after a kill,
# a new image, scaling down and up, and `docker compose down`. `docker compose down --volumes` deletes them.
# Once the peers have used the volume with keyed.yaml, they do not start on it without that file.
services:
  peer:
    environment:
      PEER_DATA: /data/{name}
      GOMEMLIMIT: 192MiB   # three times PEER_VALUE_BYTES, whose default is 64 MiB
    volumes: ["data:/data"]
    deploy:
      resources:
        limits:
          memory: 256M   # four times

volumes:
  data:
