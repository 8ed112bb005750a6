name: Values that mean nothing, and steps that do not fit together
peers: 6
options: {links: 4, serve: 3}
steps:
  - sleep: 5
  - kill: 7
  - stop: send
  - send: {rate: 20}
expect:
  - lost: none
  - meshed: {within: 5s, after: heal}
  - happy: always
