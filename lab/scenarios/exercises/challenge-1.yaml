# Send each echo back. See docs/your-node.md.
name: "Challenge 1: echo"
peers: 1
workload: echo
steps:
  - clients: {rate: 5/s, for: 10s}
expect:
  - wrong: 0
  - availability: {at-least: 100%}
