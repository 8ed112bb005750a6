# The second cut lasts until the clients are done, so the nodes must try again by themselves.
name: "Challenge 3c: broadcast through partitions"
peers: 5
workload: broadcast
topology: grid
steps:
  - clients: {rate: 10/s, for: 20s}
  - sleep: 2s
  - partition: half
  - sleep: 8s
  - heal: all
  - sleep: 3s
  - isolate: any
  - sleep: 7s
  - heal: all
expect:
  - lost: 0
  - invented: 0
