# Two nodes must agree on the offsets, and each must serve the other's messages. They can share the log through lin-kv.
name: "Challenge 5b: a Kafka-style log on two nodes"
peers: 2
workload: kafka
steps:
  - clients: {rate: 1000/s, for: 20s, per-node: 2}
expect:
  - wrong: 0
