# Six peers on a Docker Swarm. Multicast does not cross its nodes: they find each other by the name of the service's tasks.
#
#   peer keygen > peer/deploy/mesh.key
#   docker stack deploy --compose-file peer/deploy/swarm.yaml hearsay
services:
  peer:
    image: ${PEER_IMAGE:-hearsay-peer}   # yours, in a registry that all nodes can reach
    environment:
      PEER_GROUP: none
      PEER_JOIN: tasks.peer
      PEER_NAME: peer-{{.Task.Slot}}
      PEER_KEY_FILE: /run/secrets/mesh.key
      PEER_METRICS: 0.0.0.0:9464
      GOMEMLIMIT: 160MiB
    secrets: [mesh.key]
    read_only: true
    cap_drop: [ALL]
    deploy:
      replicas: 6
      endpoint_mode: dnsrr
      resources: {limits: {memory: 192M}}
secrets:
  mesh.key:
    file: mesh.key
    name: ${PEER_KEY_SECRET:-}   # a secret cannot change: each new content of the file needs a new name
