# Lesson 4 of the page: the peers stop flooding, and one message takes the tree.
name: The tree
peers: 6
options: {broadcast: flood}
steps:
  - wait: meshed
  - sleep: 3s
  - caption:
      text: These peers flood, so every line is solid. Five links would be enough to reach all six peers. Which five?
      frames: messages
  - sleep: 1s
  - caption:
      text: The peers stop flooding. Messages now take only the link by which each peer has its shortest way to the root (★). The other links stay open as lazy links, and are dotted.
      frames: messages
  - broadcast: plumtree
  - sleep: 3s
  - caption:
      text: The five solid lines are a tree. Peer 1 sends “hello” along it. Count the MSG frames.
      frames: messages
  - send: {from: 1, text: hello}
  - sleep: 1ms
  - caption:
      text: Five frames for five receivers, and no duplicate. The lazy links carry only IHAVE, the number of the newest message. The next lesson shows why.
      frames: IHAVE
  - sleep: 1s
expect:
  - copies: {with: plumtree, at-most: 1}
  - lost: 0
