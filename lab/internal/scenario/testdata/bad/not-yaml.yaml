name: Not YAML
peers: 6
steps:
  - wait: meshed
	- send
