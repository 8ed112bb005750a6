# A cut outlasts the retention, so no log has the writes that each side missed. When the sides meet again, neighbors see that
# the digests of their tables differ, and exchange the values in a round: SUMS, VALUE, SYNCED.
name: A round of values mends what the logs forgot
peers: 6
options: {retain: 5s}
steps:
  - wait: meshed
  - sleep: 3s
  - send: {from: 1, topic: prices/milk, keep: true, text: "0.99"}
  - sleep: 1s
  - partition: [[1, 2, 3], [4, 5, 6]]
  - sleep: 5s
  - send: {from: 1, topic: prices/tea, keep: true, text: "2.10"}
  - send: {from: 4, topic: prices/milk, keep: true, text: "1.19"}
  - sleep: 8s
  - heal: all
  - wait: meshed
  - sleep: 4s
expect:
  - values: {prices/milk: "1.19", prices/tea: "2.10"}
