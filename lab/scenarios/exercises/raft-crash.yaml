# As in the scenario raft, but nodes are killed and started again. Pass raft first.
# A node must keep its term, its vote and its log in the folder that the variable HEARSAY_NODE_DATA names.
name: "Raft: a linearizable key-value store that survives crashes"
peers: 3
workload: lin-kv
steps:
  - clients: {rate: 30/s, for: 24s, per-node: 4}
  - sleep: 6s
  - kill: all
  - start: dead
  # This round needs no crash. It is not in raft, because the node of Maelstrom's tutorial fails it.
  - nemesis: late-append
  - nemesis: restart-follower
  - nemesis: restart-voter
  - nemesis: late-candidate
  - nemesis: restart-voter
  - nemesis: late-append
  # A crash while entries are being replaced and replicated.
  - delay: 60ms±55ms
  - sleep: 2s
  - isolate: busiest
  - sleep: 3s
  - heal: all
  - sleep: 500ms
  - kill: all
  - start: dead
  - nemesis: restart-follower
  - delay: 60ms±55ms
  - sleep: 2s
  - kill: busiest
  - sleep: 3s
  - kill: busiest
  - start: dead
  - sleep: 4s
  - heal: all
expect:
  - wrong: 0
  - progress: {within: 30s}
  - services: none
