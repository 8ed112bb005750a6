name: "Two\nlines"
peers: 6
steps:
  - wait: meshed
expect:
  - meshed: {within: 5s}
