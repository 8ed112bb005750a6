# Lesson 2 of the page: a peer of a ring is killed, and a dial closes the ring again.
name: A kill, and the dial that heals it
peers: 5
options: {links: 1, serve: 1}
steps:
  - wait: meshed
  - sleep: 10s
  - caption:
      text: Each of these peers opens one link and accepts one, so they form a ring. Peer 3 is about to be killed. Which new link would close the gap?
      frames: messages
  - sleep: 1s
  - caption:
      text: Its connections close, so both neighbors notice. The one that had dialled peer 3 now dials other peers that it knows. Only the other neighbor has a free slot, and answers WELCOME.
      frames: links
  - kill: 3
  - sleep: 10ms
  - caption:
      text: One new link has closed the ring, and no peer was in charge of that. Each peer only keeps its own outgoing slots full.
      frames: messages
  - wait: meshed
  - sleep: 3s
  - caption:
      text: Peer 1 sends “hello”, and the three others get it.
      frames: messages
  - send: {from: 1, text: hello}
  - sleep: 1s
expect:
  - lost: 0
  - duplicated: 0
