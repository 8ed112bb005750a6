# Pass each new value on. A grid has circles, so a node that also passes on old values never stops.
name: "Exercise 2: many nodes"
peers: 6
topology: grid
steps:
  - send: {count: 40, rate: 20/s}
expect:
  - lost: 0
  - invented: 0
  - refused: 0
  - messages: {per-broadcast: 100}
