name: More than there is time for
peers: 3
steps:
  - send: {rate: 0.02/s, count: 5000}
expect:
  - lost: 0
