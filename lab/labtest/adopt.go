package labtest

import (
	"slices"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/fleet/docker"
)

// Adopt returns a mesh of containers that are already running, such as those that Testcontainers started. They are numbered
// from 1, in the order of the IDs or names. They can have any image, and need not be peers. Faults apply to all of them.
// A method that needs a peer, such as [Mesh.Say], fails the test if it is given another container.
//
// The lab puts a sidecar container with the capability NET_ADMIN beside each container, which filters its packets. The
// sidecars have the image of an adopted peer, or else hearsay-peer, which `docker compose build peer` builds. The variable
// PEER_IMAGE renames that image. Faults in the network do not affect the test's own calls through published ports.
//
// If the test fails, it prints a timeline of the faults, and keeps each container's log in a new folder in
// $HEARSAY_EVIDENCE, or else in the temporary folder.
//
// The containers remain the caller's. When the test ends, the lab ends its network faults and pauses, and removes only its
// sidecars. [Mesh.Add] cannot create a container here: start it yourself, and call [Mesh.Adopt].
func Adopt(t TB, containerIDs ...string) *Mesh {
	t.Helper()
	m := begin(t, 0, nil, func(docker.Config) (fleet.Fleet, error) {
		return docker.Adopt(t.Context(), containerIDs...)
	})
	m.traceByDefault()
	return m
}

// Adopt adds running containers to a mesh that the function [Adopt] made, and returns their numbers. Call it also after you
// have started a killed or stopped container again yourself, so that the present faults apply to it immediately. That container
// keeps its number.
func (m *Mesh) Adopt(containerIDs ...string) []int {
	m.t.Helper()
	containers := m.adopted()
	if containers == nil {
		m.t.Fatalf("labtest: only a mesh that labtest.Adopt made can adopt containers")
		return nil
	}
	peers, err := containers.Adopt(m.t.Context(), containerIDs...)
	m.must("adopt", err)
	m.traceByDefault()
	return peers
}

// adopted returns the fleet if the function Adopt made it, and otherwise nil.
func (m *Mesh) adopted() *docker.Fleet {
	if containers, ok := m.Fleet.(*docker.Fleet); ok && containers.IsAdopted() {
		return containers
	}
	return nil
}

// needPeers fails the test if one of these numbers is a container without a peer, or if all containers are.
func (m *Mesh) needPeers(what string, numbers ...int) {
	m.t.Helper()
	all := m.Peers()
	for _, number := range numbers {
		p, _ := fleet.Find(all, number) // The caller reports an unknown number.
		m.must(what, p.IsPeer())
	}
	if len(all) > 0 && !slices.ContainsFunc(all, func(p Peer) bool { return !p.NoPeer }) {
		m.t.Fatalf("labtest: %s: this needs a hearsay peer, and no adopted container runs one: use the API of your own service", what)
	}
}
