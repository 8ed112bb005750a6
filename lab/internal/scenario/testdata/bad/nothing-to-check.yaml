name: Expectations that no engine can check
peers: 6
steps:
  - wait: meshed
  - kill: root
expect:
  - lost: 0
  - meshed: {within: 5s, after: heal}
  - delivered: {within: 5s, after: begin}
  - rmr: {at-most: 0.1}
  - traced: {at-least: 100%}
