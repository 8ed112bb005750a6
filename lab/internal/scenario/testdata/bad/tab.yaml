name: tab
peers: 3
steps:
	- wait: meshed
expect:
	- delivered
