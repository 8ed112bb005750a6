# Peers keep each message for ten seconds, and two of eight are cut off for longer. What was published early in the cut
# expires: it never crosses. What was published near its end is still kept, and crosses when the cut heals.
# No promise is broken, so lost is 0. The figures expired and reliability show what the cut cost.
name: A cut that outlasts the retention
peers: 8
options: {retain: 10s}
steps:
  - wait: meshed
  - send: {from: all, rate: 20/s, count: 40}
  - wait: delivered
  - partition: [[1, 2, 3, 4, 5, 6], [7, 8]]
  - wait: meshed
  - send: {from: all, rate: 20/s, count: 80}    # 60 miss two peers, 20 miss six: 240 deliveries expire
  - wait: delivered
  - sleep: 13s
  - send: {from: all, rate: 40/s, count: 16}    # these are still kept when the cut heals
  - wait: delivered
  - heal: all
  - wait: {meshed: true, delivered: true}
  - sleep: 2s
expect:
  - lost: 0
  - expired: {at-least: 240, at-most: 240}
  - reliability: {at-least: 74%, at-most: 75%}
  - duplicated: 0
  - out-of-order: 0
  - meshed: {within: 5s, after: heal}
