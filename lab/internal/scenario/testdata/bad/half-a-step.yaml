name: Steps that say too little
peers: 6
options: {colour: red}
steps:
  - kill
  - stop:
  - isolate:
  - delay: {peers: 1}
  - loss:
  - partition: [[1, 2, 3]]
  - churn: {rate: 1/s}
  - scale: {siphoners: true}
  - wait: 5s
  - wait: {timeout: 3s}
  - heal: 1
  - send: {size: 3B, text: hello}
  - [kill, root]
  - sleep:
expect:
  - lost:
  - meshed: {after: kill}
