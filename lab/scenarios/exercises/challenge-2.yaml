# No ID may come twice, and each request needs an answer, even at a node that is cut off.
name: "Challenge 2: unique IDs"
peers: 3
workload: unique-ids
steps:
  - clients: {rate: 1000/s, for: 30s}
  - sleep: 3s
  - isolate: any
  - sleep: 10s
  - heal: all
  - sleep: 7s
  - isolate: any
expect:
  - wrong: 0
  - availability: {at-least: 100%}
