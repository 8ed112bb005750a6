# Lesson 6 of the page: each side of a cut gets the other's message when they meet again.
name: A cut, and catching up
peers: 6
steps:
  - wait: meshed
  - sleep: 3s
  - caption:
      text: One mesh, with one root. The network is about to fail between peers 1, 2, 3 and peers 4, 5, 6.
      frames: messages
  - sleep: 1s
  - partition: [[1, 2, 3], [4, 5, 6]]
  - caption:
      text: The network is cut. After three seconds of silence the links across the cut end. Each side becomes a mesh with a root of its own. A peer sends FOLLOW to its new parent in the tree.
      frames: repair
  - sleep: 6s
  - caption:
      text: Peer 1 sends “hello”. Only its own side gets it. These peers keep the message in their logs.
      frames: messages
  - send: {from: 1, text: hello}
  - sleep: 2s
  - caption:
      text: The network is back. A peer dials across, and the new neighbors compare their newest numbers. A GRAFT asks for “hello”, and FOLLOW and PRUNE join the two trees.
      frames: [messages, repair]
  - heal: all
  - wait: {meshed: true, delivered: true}
  - sleep: 1s
  - caption:
      text: One mesh again, and every peer has the message. It came late, but it was not lost.
      frames: messages
  - sleep: 1s
expect:
  - lost: 0
  - duplicated: 0
