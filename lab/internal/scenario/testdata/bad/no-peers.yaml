name: Words that name no peers
peers: 6
steps:
  - isolate: peer-0
  - stop: everybody
  - kill: random
  - pause: [1, [2, many]]
  - resume: []
  - send: {from: }
  - kill: 03
expect:
  - lost: 0
