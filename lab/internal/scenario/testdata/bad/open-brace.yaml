name: first
peers: 6
steps:
  - wait: meshed
  - send: {from: 1, count: 3
  - wait: 1s
  - wait: 2s
  - kill: root
expect:
  - delivered
