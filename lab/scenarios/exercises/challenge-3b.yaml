# Pass each new value on.
name: "Challenge 3b: broadcast among five nodes"
peers: 5
workload: broadcast
topology: grid
steps:
  - clients: {rate: 10/s, for: 20s}
expect:
  - lost: 0
  - invented: 0
