name: Once
name: Twice
peers: 6
steps:
  - send: {rate: 5/s, rate: 6/s}
  - wait: meshed
    kill: root
  - sleep: 1s
expect:
  - lost: 0
