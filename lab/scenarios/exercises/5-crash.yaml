# Two neighbors come back with no memory. They lack the values that they had acknowledged, and those that they have missed.
name: "Exercise 5: a crash"
peers: 6
topology: grid
steps:
  - send: {count: 20, rate: 20/s}
  - wait: {delivered: true, timeout: 10s}
  - kill: [n2, n5]
  - send: {count: 20, rate: 20/s}
  - sleep: 2s
  - start: dead
expect:
  - lost: 0
  - invented: 0
  - refused: 0
  - delivered: {within: 5s, after: start}
