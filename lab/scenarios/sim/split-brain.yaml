# A split brain, short enough to step through as a lesson. Each side of a cut sets one price, and for five seconds the mesh has
# two truths. When the sides meet again, the later write wins at every peer.
name: A split brain heals
peers: 6
steps:
  - wait: meshed
  - sleep: 1s
  - caption:
      text: Peer 1 sets the price of milk to 0.99. Each peer keeps the newest value of a topic. It stands beside the peer.
      frames: messages
  - send: {from: 1, topic: prices/milk, keep: true, text: "0.99"}
  - sleep: 2s
  - caption:
      text: The network is cut. No peer waits for a majority, so both sides go on and accept writes.
      frames: messages
  - partition: [[1, 2, 3], [4, 5, 6]]
  - sleep: 5s
  - caption:
      text: Peer 1 sets 1.09. A second later, peer 4 sets 1.19. Each write reaches only its own side.
      frames: messages
  - send: {from: 1, topic: prices/milk, keep: true, text: "1.09"}
  - sleep: 1s
  - send: {from: 4, topic: prices/milk, keep: true, text: "1.19"}
  - sleep: 4s
  - caption:
      text: The mesh has two prices. This is a split brain. Now the network is back, and each side sends the other what it missed.
      frames: messages
  - heal: all
  - wait: {meshed: true, delivered: true}
  - sleep: 1s
  - caption:
      text: The later write has won at every peer, in whichever order the two arrived. The write of 1.09 is replaced, and its writer is not told.
      frames: messages
  - sleep: 1s
expect:
  - values: {prices/milk: "1.19"}
  - lost: 0
