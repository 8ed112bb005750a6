# Lesson 1 of the page: a peer that knows no address finds the mesh.
name: Peers find each other
peers: 3
options: {links: 1}
steps:
  - wait: meshed
  - sleep: 3s
  - caption:
      text: These three peers are linked by TCP. A fourth is about to start. It knows no address, and there is no server to ask.
      frames: links
  - sleep: 1s
  - caption:
      text: Peer 4 announces its address by UDP multicast (the ring), and learns the others' from their answers. Then comes a dial. Both ends say HELLO, and WELCOME makes the connection a link.
      frames: [announce, links]
  - scale: 4
  - sleep: 10ms
  - caption:
      text: Peer 4 has its link. Its neighbor has dialled it back once, to check that it accepts connections. Peer 4 remembers the other addresses, in case this link breaks.
      frames: messages
  - wait: meshed
  - sleep: 3s
  - caption:
      text: Peer 4 is part of the mesh, and sends “hello”. Multicast only finds peers. Messages travel over the links, and reach peers that are not its neighbors too.
      frames: messages
  - send: {from: 4, text: hello}
  - sleep: 1s
expect:
  - lost: 0
  - duplicated: 0
