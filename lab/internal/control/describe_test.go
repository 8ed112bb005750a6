package control

import (
	"strings"
	"testing"

	"hearsay/lab/internal/fleet"
)

// Whoever is named on no side of a cut is on the first, and is said to be.
func TestSidesOfACut(t *testing.T) {
	peers := []fleet.Peer{{Number: 1, Name: "peer-1", Alive: true}, {Number: 2, Name: "peer-2", Alive: true}, {Number: 3, Name: "peer-3", Alive: true}, {Number: 4, Name: "peer-4"}}
	said := describe(fleet.Order{Fault: "partition"}, fleet.Split([]int{1}, []int{2}), peers, nil)
	if !strings.HasSuffix(said, ": peer-1, peer-3 | peer-2") {
		t.Error(said)
	}
}
