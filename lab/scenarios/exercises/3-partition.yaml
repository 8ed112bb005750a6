# The network drops what crosses the cut. Nothing is broadcast after the heal, so the nodes must try again by themselves.
name: "Exercise 3: a partition"
peers: 6
topology: grid
steps:
  - partition: [[n0, n1, n2], [n3, n4, n5]]
  - send: {count: 40, rate: 20/s}
  - sleep: 4s
  - heal: all
expect:
  - lost: 0
  - invented: 0
  - refused: 0
  - delivered: {within: 5s, after: heal}
