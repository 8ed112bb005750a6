package labtest

import (
	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/fleet/local"
	"hearsay/peer/node"
)

// Member reserves a place in the mesh for a node that the test, or the service under test, starts with node.Start(cfg). That
// node is a peer like the others, and has the returned number. It can be partitioned, delayed, paused, stopped and killed, and
// the Wait methods expect it to receive messages.
//
// The Config has the mesh's multicast group, key and flags. Do not change its Network, Listen, Group or NoMulticast. After the
// node is closed, the Config can be used to start it again. Pause stops the node, but not the service's own goroutines.
//
// Member requires a mesh that was created by Start.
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

// API returns the address of a peer's HTTP API, such as 127.0.0.1:41234, for api.NewClient or `hearsay send --via`. Network
// faults do not affect the test's connections to this address. The address changes when the peer restarts.
func (m *Mesh) API(peer int) string {
	m.t.Helper()
	m.needPeers("API", peer)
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

// Visitors returns the nodes that joined the mesh on their own, with Config.Join. Partition and Isolate accept their numbers.
// A visitor that a partition does not list is put with the visitors that it does list, or else into the partition's first
// group.
func (m *Mesh) Visitors() []Peer { return fleet.Visitors(m.Fleet) }
