package labtest

import (
	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/fleet/docker"
)

// Adopt returns a mesh of peers whose containers are already running, such as those of package tchearsay. The peers are
// numbered from 1, in the order of the IDs. The lab puts a sidecar container beside each peer, which observes the peer and
// filters its packets.
//
// The containers remain the caller's. When the test ends, the lab ends its network faults and removes only its sidecars.
// [Mesh.Add] cannot create a peer here: start its container yourself, and call [Mesh.Adopt].
func Adopt(t TB, containerIDs ...string) *Mesh {
	t.Helper()
	return begin(t, 0, nil, func(docker.Config) (fleet.Fleet, error) {
		return docker.Adopt(t.Context(), containerIDs...)
	})
}

// Adopt adds running containers to a mesh that the function [Adopt] made, and returns their peers' numbers. Call it also
// after you have started the container of a killed or stopped peer again. That peer keeps its number.
func (m *Mesh) Adopt(containerIDs ...string) []int {
	m.t.Helper()
	containers, ok := m.Fleet.(*docker.Fleet)
	if !ok {
		m.t.Fatalf("labtest: only a mesh that labtest.Adopt made can adopt containers")
		return nil
	}
	peers, err := containers.Adopt(m.t.Context(), containerIDs...)
	m.must("adopt", err)
	return peers
}
