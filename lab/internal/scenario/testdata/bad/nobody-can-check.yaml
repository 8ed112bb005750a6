name: Expectations that no engine can check
peers: 6
steps:
  - wait: meshed
  - send
expect:
  - happy: always
  - lost: 0
  - fast
  - rmr: {at-most: 0.1, when: sometimes}
