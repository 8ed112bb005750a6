# Each message gets an offset of its own, and polls return the messages of a key in order, with none left out.
name: "Challenge 5a: a Kafka-style log on one node"
peers: 1
workload: kafka
steps:
  - clients: {rate: 1000/s, for: 20s, per-node: 2}
expect:
  - wrong: 0
