package doctor

import (
	"fmt"
	"time"

	"hearsay/internal/core/wire"
)

const (
	// GuestAfter is how long a peer waits for a new neighbor to dial it back. The neighbor's dial times out after four seconds.
	GuestAfter = 5 * time.Second
	// maxCallers is how many dialling peers are remembered. A peer that so many others have dialled is certainly reachable.
	maxCallers = 256
)

// Callers is the set of peers that have dialled this peer. The zero value is empty.
//
// A guest is a peer that others cannot dial. No message tells a peer that it is a guest. But a peer that accepts a link dials
// back, unless it has dialled that peer before. So if a neighbor has never dialled this peer, it is unable to.
type Callers struct{ ids map[wire.ID]bool }

// Neighbor is the remote peer of a link.
type Neighbor struct {
	ID    wire.ID
	Name  string
	Local bool // the neighbor runs on this machine
	Age   time.Duration
}

// Called records the HELLO of a peer that has dialled this peer.
func (c *Callers) Called(id wire.ID) {
	if c.ids == nil {
		c.ids = map[wire.ID]bool{}
	}
	if len(c.ids) < maxCallers {
		c.ids[id] = true
	}
}

// Explain reports whether this peer is a guest, which means that none of its neighbors has dialled it. Neighbors on this
// machine count only if there are no others. port is the peer's listening port, and advertise is the value of --advertise.
func (c *Callers) Explain(neighbors []Neighbor, port uint16, advertise string) (f Finding, guest bool) {
	remote := false
	for _, n := range neighbors {
		remote = remote || !n.Local
	}
	var silent []string
	for _, n := range neighbors {
		switch {
		case n.Local && remote:
		case c.ids[n.ID]:
			return f, false
		case n.Age >= GuestAfter:
			silent = append(silent, n.Name)
		}
	}
	if len(silent) == 0 || len(c.ids) == maxCallers {
		return f, false
	}
	remedy := fmt.Sprintf("open TCP port %d in this machine's firewall; behind NAT, forward it and use --advertise", port)
	if advertise != "" {
		remedy = fmt.Sprintf("check that --advertise %s leads to TCP port %d of this machine", advertise, port)
	}
	f = problem(NoDialBack, "this peer is only a guest: %s did not dial it back. Messages are delivered, but it has only the links that it opens, and loses them first", list(silent))
	return f.withRemedy("%s; `hearsay doctor` tests that", remedy), true
}
