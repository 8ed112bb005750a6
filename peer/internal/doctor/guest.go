package doctor

import (
	"fmt"
	"time"

	"hearsay/peer/wire"
)

const (
	// GuestAfter is how long a peer waits for a new neighbor to dial it back. The neighbor gives up after four seconds.
	GuestAfter = 5 * time.Second
	// maxCallers is how many callers are remembered. A peer that so many have dialled is no guest.
	maxCallers = 256
)

// Callers are the peers that have dialled this one. The zero value has none.
//
// Nobody tells a peer that it is a guest. But whoever accepts its link dials it back, unless it has dialled it before. So a
// neighbor that has never called cannot do so.
type Callers struct{ ids map[wire.ID]bool }

// Neighbor is the far side of a link.
type Neighbor struct {
	ID    wire.ID
	Name  string
	Local bool // it runs on this machine
	Age   time.Duration
}

// Called notes the HELLO of a peer that has dialled this one.
func (c *Callers) Called(id wire.ID) {
	if c.ids == nil {
		c.ids = map[wire.ID]bool{}
	}
	if len(c.ids) < maxCallers {
		c.ids[id] = true
	}
}

// Explain reports whether the peer is a guest: none of its neighbors has dialled it. Those on this machine count only if
// there are no others. The peer listens at port, and advertise is its setting.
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
	f = problem(NoDialBack, "this peer is only a guest: %s did not dial it back. Messages pass, but it has just the links that it opens, and loses them first", list(silent))
	return f.withRemedy("%s; `peer doctor` tests that", remedy), true
}
