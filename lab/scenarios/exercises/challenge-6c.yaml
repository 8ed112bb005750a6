# As in 6b, and no transaction may read a write that failed, or that its own transaction overwrote.
name: "Challenge 6c: totally available, read committed"
peers: 2
workload: txn-rw-register
consistency: read-committed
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
