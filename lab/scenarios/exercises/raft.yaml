# Each key must be linearizable. A node may refuse or ignore a request while it has no leader or no majority.
# No node crashes, so a node may keep everything in memory. The scenario raft-crash adds crashes.
# After the last heal, a write or a cas must succeed again. Maelstrom lacks that rule.
name: "Raft: a linearizable key-value store"
peers: 3
workload: lin-kv
steps:
  - clients: {rate: 30/s, for: 14s, per-node: 4}
  # Each round of the nemesis aims at one rule of Raft. The basic rules come first, so that a failure names the simplest cause.
  - nemesis: lost-reply
  - nemesis: stale-leader
  - nemesis: idle-leader
  - nemesis: stale-candidate
  - nemesis: two-candidates
  - nemesis: figure-8
  - nemesis: stale-leader
  - nemesis: two-candidates
  - nemesis: figure-8
  - nemesis: idle-leader
  # Jitter reorders the messages.
  - delay: 60ms±55ms
  - nemesis: new-leaders
  - sleep: 2s
  - isolate: busiest
  - sleep: 1500ms
  - heal: all
  - delay: 60ms±55ms
  - sleep: 1500ms
  - isolate: busiest
  - sleep: 700ms
  - heal: all
  - delay: 60ms±55ms
  - sleep: 1500ms
  - isolate: busiest
  - sleep: 5s
  - heal: all
expect:
  - wrong: 0
  - progress: {within: 30s}
  - services: none
