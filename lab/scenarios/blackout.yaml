# The power goes out under traffic, while the readers are away and one machine is off. All start from their folders. Each reader
# gets every acknowledged message once and in order, and the price is still there. Without the line `data: true` the run fails.
name: The power goes out
peers: 4
data: true
steps:
  - wait: meshed
  - read: all
  - send: {from: [1, 2, 3], rate: 20/s, count: 20}
  - wait: delivered
  - read: none
  - kill: 4
  - send: {from: 2, topic: prices/milk, keep: true, text: "1.19"}
  - wait: delivered
  - send: {from: [1, 2, 3], rate: 20/s}
  - sleep: 1s
  - blackout: {peers: all, for: 1s}
  - start: 4
  - wait: meshed
  - read: all
  - sleep: 1s
  - stop: send
expect:
  - unread: 0
  - silent: 0
  - values: {prices/milk: "1.19"}
  - lost: 0
  - duplicated: 0
  - out-of-order: 0
  - unexpected: 0
