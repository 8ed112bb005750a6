# Three workers of one consumer group share the jobs. One stops in good order and returns, and its share moves both times.
# No job is skipped. A worker's last jobs may come again if its peer stops before they are confirmed.
name: Workers come and go
peers: 4
steps:
  - wait: meshed
  - work: {at: [1, 2, 3], share: true}
  - send: {from: 4, rate: 10/s}
  - sleep: 2s
  - stop: 1
  - sleep: 2s
  - start: 1
  - sleep: 3s
  - stop: send
expect:
  - skipped: 0
  - repeated: 10
  - lost: 0
