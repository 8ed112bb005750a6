# A reader outlives its peer, moves to another, and is away while all peers are restarted. It gets each message
# once and in order. Those that ended with the peers it cannot get, and it is told so by a gap.
name: A reader resumes
peers: 4
steps:
  - wait: meshed
  - read: 3
  - send: {from: [1, 2], rate: 20/s}
  - sleep: 2s
  - kill: 3
  - sleep: 1s
  - start: 3
  - sleep: 2s
  - read: 4
  - sleep: 1s
  - read: none
  - sleep: 1s
  - stop: send
  - wait: delivered
  - kill: all
  - start: all
  - wait: meshed
  - read: 2
  - send: {from: 1, count: 10}
expect:
  - silent: 0
  - lost: 0
