name: A send that was meant to end
peers: 3
steps:
  - send: {count: 3}
  - stop: sending
expect:
  - lost: 0
