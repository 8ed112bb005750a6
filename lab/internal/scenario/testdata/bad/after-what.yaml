name: Steps that change nothing
peers: 6
steps:
  - send
  - kill: 1
  - sleep: 3s
  - stop: send
expect:
  - meshed: {within: 5s, after: stop}
  - delivered: {within: 5s, after: sleep}
