# A sensor sends three times as many bytes as a log of events may keep, while two peers are cut off. Its readings are transient:
# they have a log of their own, so the three sales from the start of the cut are still there when it heals.
# The readings of a short cut arrive too. Take "transient: true" out, and the readings evict the sales.
name: Chatter survives a short cut and evicts no event
peers: 6
options: {retain-bytes: 1MiB}
steps:
  - wait: meshed
  - partition: [[1, 2, 3, 4], [5, 6]]
  - wait: meshed
  - send: {from: 1, topic: sensors/hall, transient: true, rate: 20/s, count: 20}
  - wait: delivered
  - sleep: 1s
  - heal: all
  - wait: {meshed: true, delivered: true}
  - partition: [[1, 2, 3, 4], [5, 6]]
  - wait: meshed
  - send: {from: 1, topic: sales, rate: 20/s, count: 3}
  - wait: delivered
  - send: {from: 1, topic: sensors/camera, transient: true, ttl: 1s, size: 32KiB, rate: 40/s, count: 96}
  - wait: delivered
  - sleep: 1500ms    # the pictures are stale by now, and expected at no peer
  - heal: all
  - wait: {meshed: true, delivered: true}
expect:
  - lost: 0
  - expired: 0
  - transient-missed: 0
  - duplicated: 0
  - out-of-order: 0
  - unexpected: 0
