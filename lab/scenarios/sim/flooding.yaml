# Six peers flood: each passes every message to every neighbor, and receives about four copies of it. Then they
# switch to the tree, over the same links, and each receives one. Only simulated peers can flood: use --engine sim.
name: Flooding, and then the tree
peers: 6
options: {broadcast: flood}
steps:
  - wait: meshed
  - sleep: 3s
  - send: {from: all, rate: 20/s}
  - sleep: 10s
  - broadcast: plumtree
  - sleep: 10s
  - stop: send
expect:
  - copies: {with: flood, at-least: 3}
  - copies: {with: plumtree, at-most: 1.05}
  - lost: 0
  - duplicated: 0
  - out-of-order: 0
