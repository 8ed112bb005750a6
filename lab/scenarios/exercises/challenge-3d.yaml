# A grid is up to eight hops across, which takes too long. A node may send to any other.
name: "Challenge 3d: fast broadcast"
peers: 25
workload: broadcast
topology: grid
steps:
  - delay: 100ms
  - clients: {rate: 100/s, for: 20s}
expect:
  - lost: 0
  - invented: 0
  - msgs-per-op: {at-most: 30}
  - stable-latency: {p50: 400ms, at-most: 600ms}
