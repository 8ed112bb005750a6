name: Anchors
peers: 6
steps:
  - send: &s {rate: 5/s}
  - send: *s
expect:
  - lost: 0
