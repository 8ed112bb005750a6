name: Nothing is done and nothing expected
peers: 6
steps: []
expect: []
