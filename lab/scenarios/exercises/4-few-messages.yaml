# A value must reach 24 nodes with 20 messages, replies included. So one message must carry several values.
name: "Exercise 4: few messages"
peers: 25
topology: grid
steps:
  - delay: 100ms
  - send: {count: 500, rate: 100/s}
expect:
  - lost: 0
  - invented: 0
  - refused: 0
  - messages: {per-broadcast: 20}
  - latency: {p50: 2500ms, at-most: 5s}
