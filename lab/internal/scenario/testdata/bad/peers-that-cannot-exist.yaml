name: Peers that cannot exist
peers: 3
steps:
  - kill: 4
  - pause: [1, 7]
  - isolate: peer-99
  - partition: [[1, 2], [2, 9]]
  - send: {from: 12}
expect:
  - lost: 0
