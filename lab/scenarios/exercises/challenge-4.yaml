# In the end each node must read the sum of all adds. No cut parts a node from seq-kv, but its reads may be stale.
name: "Challenge 4: a grow-only counter"
peers: 3
workload: g-counter
steps:
  - clients: {rate: 100/s, for: 20s}
  - sleep: 2s
  - isolate: any
  - sleep: 8s
  - heal: all
  - sleep: 3s
  - isolate: any
  - sleep: 7s
  - heal: all
expect:
  - wrong: 0
