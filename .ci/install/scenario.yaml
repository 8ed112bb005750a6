# Small and without time limits: it shows that an installed lab can start peers, break them and write its report.
name: A peer is killed and comes back
peers: 3
steps:
  - wait: meshed
  - send: {from: 1, rate: 20/s}
  - sleep: 500ms
  - kill: 3
  - start: dead
  - wait: meshed
  - stop: send
expect:
  - lost: 0
  - duplicated: 0
