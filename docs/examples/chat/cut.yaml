name: Half of them do not hear the other half for two seconds
peers: 4
steps:
  - sleep: 1s                          # until they have found each other
  - send: {from: all, rate: 20/s}
  - sleep: 2s
  - partition: [[1, 2], [3, 4]]
  - sleep: 2s
  - heal: all
  - sleep: 2s
expect:
  - lost: 0
  - duplicated: 0
