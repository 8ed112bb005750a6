name: A mesh without slots
peers: 6
options: {links: 4, serve: 3}
steps:
  - wait: meshed
expect:
  - meshed: {within: 5s}
