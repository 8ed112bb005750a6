# Lesson 5 of the page: the root hangs, and a message finds a way around it before any peer knows.
name: A peer hangs
peers: 6
steps:
  - wait: meshed
  - sleep: 3s
  - caption:
      text: A tree has one way to each peer, so one fault can cut it. The root (★) is about to hang. Its connections stay open, and no neighbor is told.
      frames: messages
  - sleep: 1s
  - pause: root
  - caption:
      text: A peer sends “hello”. It stops at the root. But IHAVE crosses the lazy links. A peer that lacks the message asks for it with GRAFT, and gets it.
      frames: [messages, IHAVE, repair]
  - send: {from: any, text: hello}
  - sleep: 1s
  - caption:
      text: Every running peer has the message. After three seconds of silence they close their links to the old root, choose a new one, and build a new tree.
      frames: repair
  - sleep: 5s
  - caption:
      text: The next message takes the new tree, and no peer has to ask for it.
      frames: messages
  - send: {from: any, text: again}
  - sleep: 1s
  - caption:
      text: The old root wakes up. It connects again, and gets both messages.
      frames: messages
  - sleep: 100ms
  - resume: all
  - wait: {meshed: true, delivered: true}
  - sleep: 1s
expect:
  - lost: 0
  - duplicated: 0
