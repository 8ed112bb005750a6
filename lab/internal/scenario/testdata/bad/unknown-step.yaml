name: A step that does not exist
peers: 6
steps:
  - wait: meshed
  - send
  - explode: root
expect:
  - lost: 0
