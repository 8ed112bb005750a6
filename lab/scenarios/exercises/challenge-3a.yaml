# Keep each value, and list them all in a read.
name: "Challenge 3a: broadcast at one node"
peers: 1
workload: broadcast
topology: grid
steps:
  - clients: {rate: 10/s, for: 20s}
expect:
  - lost: 0
  - invented: 0
