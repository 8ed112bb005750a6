# Each key must be linearizable. A node may refuse or ignore a request while it has no leader or no majority.
# Each node is cut off once, so a cut is likely to hit the leader.
# After the last heal, a write or a cas must succeed again. Maelstrom lacks that rule.
name: "Raft: a linearizable key-value store"
peers: 3
workload: lin-kv
steps:
  - clients: {rate: 30/s, for: 60s, per-node: 4}
  - sleep: 8s
  - isolate: n0
  - sleep: 8s
  - heal: all
  - sleep: 6s
  - isolate: n1
  - sleep: 8s
  - heal: all
  - sleep: 6s
  - isolate: n2
  - sleep: 8s
  - heal: all
expect:
  - wrong: 0
  - progress: {within: 30s}
