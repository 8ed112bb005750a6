name: A condition that does not exist
peers: 6
steps:
  - wait: meshd
  - send: {text: hello}
expect:
  - lost: 0
