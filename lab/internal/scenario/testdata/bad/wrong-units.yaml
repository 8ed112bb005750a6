name: Amounts that mean nothing
peers: six
options: {links: 0, retain: 10, retain-bytes: 5 apples}
steps:
  - send: {rate: 20, size: 1MB}
  - sleep: 20
  - delay: 50 1,2
  - loss: 0.05 1
  - churn: {rate: 1/s, for: ever}
expect:
  - lost: none
  - meshed: {within: 5}
  - rmr: {at-most: little, when: sometimes}
  - traced: {at-least: 1.0}
