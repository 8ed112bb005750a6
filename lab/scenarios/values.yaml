# Both sides of a partition set one price, and one side deletes another. When they meet again all peers end on the later
# price, and the deleted one stays deleted. Then the values outlive the retention, and a peer that starts late gets them.
name: Both sides of a partition set a value
peers: 6
options: {retain: 10s}
steps:
  - wait: meshed
  - read: all
  - send: {from: 1, topic: prices/tea, keep: true, text: "2.10"}
  - send: {from: 1, topic: prices/milk, keep: true, text: "0.99", headers: {unit: EUR}}
  - wait: delivered
  - partition: [[1, 2, 3], [4, 5, 6]]
  - send: {from: 1, topic: prices/milk, keep: true, text: "1.09", headers: {unit: EUR}}
  - send: {from: 2, topic: prices/tea, keep: true, text: ""}
  - wait: delivered
  - sleep: 2s
  - send: {from: 4, topic: prices/milk, keep: true, text: "1.19", headers: {unit: EUR}}
  - wait: delivered
  - sleep: 2s
  - heal: all
  - wait: {meshed: true, delivered: true}
  - sleep: 11s
  - scale: 7
  - wait: meshed
expect:
  - values: {prices/milk: "1.19", prices/tea: null}
  - lost: 0
  - unexpected: 0
  - silent: 0
