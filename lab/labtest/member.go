package labtest

import (
	"hearsay/lab/fleet"
	"hearsay/lab/fleet/local"
	"hearsay/peer/node"
)

// Member makes room in the mesh for a node that the test, or the service under test, starts with node.Start(cfg). That node is
// a peer like the others, with this number: it can be cut off, delayed, paused, stopped and killed, and the Wait methods
// expect messages at it.
//
// The Config has the mesh's group, key and flags. Keep its Network, Listen, Group and NoMulticast. Once its node is closed,
// the Config can be started again. Pause stops the node, and not the service's own goroutines.
//
// It needs a mesh of Start.
func (m *Mesh) Member(name string) (peer int, cfg node.Config) {
	m.t.Helper()
	processes, ok := m.Fleet.(*local.Fleet)
	if !ok {
		m.t.Fatalf("labtest: a member runs in the test's process, and so needs labtest.Start; beside containers, run the service in a container")
		return 0, cfg
	}
	peer, cfg, err := processes.Member(name)
	m.must("member", err)
	return peer, cfg
}

// API is the address of a peer's HTTP API, such as 127.0.0.1:41234, for api.NewClient or `peer send --via`. No fault comes
// between the test and this address. It changes when the peer starts again.
func (m *Mesh) API(peer int) string {
	m.t.Helper()
	p, known := fleet.Find(m.Peers(), peer)
	switch {
	case !known:
		m.t.Fatalf("labtest: there is no peer %d", peer)
	case !p.Alive:
		m.t.Fatalf("labtest: %s does not run", p.Name)
	case p.API == "":
		m.t.Fatalf("labtest: %s serves its API only inside its container: give it PEER_HTTP=0.0.0.0:7070", p.Name)
	}
	return p.API
}

// Visitors are the nodes that have joined the mesh by themselves, with Config.Join. Partition and Isolate take their
// numbers. One that a partition does not name is in its first group, or with the visitors that it names.
func (m *Mesh) Visitors() []fleet.Peer { return fleet.Visitors(m.Fleet) }
