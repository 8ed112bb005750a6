# Trade time for messages: one message can carry several values.
name: "Challenge 3e: broadcast with few messages"
peers: 25
workload: broadcast
topology: grid
steps:
  - delay: 100ms
  - clients: {rate: 100/s, for: 20s}
expect:
  - lost: 0
  - invented: 0
  - msgs-per-op: {at-most: 20}
  - stable-latency: {p50: 1s, at-most: 2s}
