# A switch fails between two halves of a room. Both go on talking among themselves; when the switch is back,
# the halves find each other, and every peer receives all that was published meanwhile.
name: Two halves talk, and meet again
peers: 6
steps:
  - wait: meshed
  - send: {from: all, rate: 20/s}
  - sleep: 5s
  - partition: [[1, 2, 3], [4, 5, 6]]
  - sleep: 8s
  - heal: all
  - wait: {meshed: true, timeout: 15s}
  - sleep: 1s
  - stop: send
expect:
  - lost: 0
  - duplicated: 0
  - out-of-order: 0
  - unexpected: 0
  - meshed: {within: 5s, after: heal}
  - delivered: {within: 5s, after: heal}
  - rmr: {at-most: 0.1, when: steady}
  - traced: {at-least: 100%}
