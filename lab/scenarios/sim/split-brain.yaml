# A split brain, short enough to step through as a lesson. Each side of a cut sets one price, and for five seconds the mesh has
# two truths. When the sides meet again, the later write wins at every peer.
name: A split brain heals
peers: 6
steps:
  - wait: meshed
  - sleep: 1s
  - send: {from: 1, topic: prices/milk, keep: true, text: "0.99"}
  - sleep: 2s
  - partition: [[1, 2, 3], [4, 5, 6]]
  - sleep: 5s
  - send: {from: 1, topic: prices/milk, keep: true, text: "1.09"}
  - sleep: 1s
  - send: {from: 4, topic: prices/milk, keep: true, text: "1.19"}
  - sleep: 4s
  - heal: all
  - wait: {meshed: true, delivered: true}
  - sleep: 2s
expect:
  - values: {prices/milk: "1.19"}
  - lost: 0
