name: An order in which nothing makes sense
peers: 6
steps:
  - wait: delivered
  - stop: send
  - send: {count: 3}
  - partition: half
expect:
  - meshed: {within: 5s, after: partition}
  - delivered: {within: 5s}
