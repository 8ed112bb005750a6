# The rules are those of 5b. The challenge sets no limit, so lower the msgs-per-op that the verdict prints.
name: "Challenge 5c: an efficient Kafka-style log"
peers: 2
workload: kafka
steps:
  - clients: {rate: 1000/s, for: 20s, per-node: 2}
expect:
  - wrong: 0
