# Keep each value that a client broadcasts, and list them all in a read. See docs/your-node.md.
name: "Exercise 1: one node"
peers: 1
topology: grid
steps:
  - send: {count: 20, rate: 20/s}
expect:
  - lost: 0
  - invented: 0
  - refused: 0
