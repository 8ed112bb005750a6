name: commas that are not quoted
peers: 3
steps:
  - send: {from: 1, text: 1,10}
  - send: {from: 1, topic: a, text: buy, keep}
  - send: {topic: a, text: "1,10", headers: {unit: EUR,net}}
  - send: {from: 1, txt: 1}
expect:
  - lost: 0
