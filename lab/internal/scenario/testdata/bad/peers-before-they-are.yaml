name: Peers before they are
peers: 3
steps:
  - kill: 5
  - partition: [[1, 2], [2, 3]]
  - scale: 6
  - kill: 6
  - scale: 6
  - kill: 12
  - kill: 16
  - send: {from: 3}
expect:
  - lost: 0
