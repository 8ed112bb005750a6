# One node runs transactions of reads and writes, and must answer each of them.
name: "Challenge 6a: transactions on one node"
peers: 1
workload: txn-rw-register
consistency: read-uncommitted
steps:
  - clients: {rate: 1000/s, for: 20s, per-node: 2, burst: 16}
expect:
  - wrong: 0
  - availability: {at-least: 100%}
