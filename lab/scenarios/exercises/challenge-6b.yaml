# Each node must answer even while it is cut off, and have the other's writes in the end. The first 6 s have no cut.
name: "Challenge 6b: totally available, read uncommitted"
peers: 2
workload: txn-rw-register
consistency: read-uncommitted
steps:
  - clients: {rate: 1000/s, for: 20s, per-node: 2, burst: 16}
  - sleep: 6s
  - isolate: any
  - sleep: 6s
  - heal: all
  - sleep: 4s
  - isolate: any
  - sleep: 4s
  - heal: all
expect:
  - wrong: 0
  - availability: {at-least: 100%}
