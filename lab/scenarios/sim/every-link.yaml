# Lesson 3 of the page: one message under flooding, short enough to step through.
name: Flooding
peers: 6
options: {broadcast: flood}
steps:
  - wait: meshed
  - sleep: 3s
  - caption:
      text: Six peers, and no server. Each line is a TCP connection. How does a message reach them all? Press “next frame”.
      frames: messages
  - sleep: 1s
  - caption:
      text: Peer 1 sends “hello” to every neighbor, and each passes it on over all its other links. A dot is a frame on its way. A peer fills with color when it has the message.
      frames: messages
  - send: {from: 1, text: hello}
  - wait: delivered
  - sleep: 1s
  - caption:
      text: Every peer has it, and most got it several times (×4 is four copies). A peer drops the duplicates, but the network has carried them all.
      frames: messages
  - sleep: 1s
expect:
  - copies: {with: flood, at-least: 2}
  - lost: 0
