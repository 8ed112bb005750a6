package overlay

import (
	"fmt"

	"hearsay/internal/core/wire"
)

// Check looks at what must hold between any two calls: every table is within its bound, links are counted as they are,
// there is one link to each neighbor, and the candidates know which of them are neighbors. It is for simulators and
// tests; an error is a bug of ours.
func (o *Overlay) Check() error {
	in, out, pending, dialBacks, dials := 0, 0, 0, 0, 0
	senders := 0
	for i, c := range o.conns {
		switch {
		case c.state == serving:
			senders++
		case c.state == up:
			if c.out {
				out++
			} else {
				in++
			}
			for _, other := range o.conns[i+1:] {
				if other.state == up && other.peer == c.peer {
					return fmt.Errorf("there are two links to %s", c.peer.Short())
				}
			}
		case !c.out:
			pending++
		case c.purpose == wire.PurposeVerify:
			dialBacks++
		case filling(c):
			dials++
		}
	}
	passive, joined := 0, 0
	for i, p := range o.peers {
		if p.joined {
			joined++
		} else if p.passive() {
			passive++
		}
		if p.linked != (o.linkTo(p.id) != nil) {
			return fmt.Errorf("the candidate %v is marked as linked: %v", p.addr, p.linked)
		}
		for _, other := range o.peers[i+1:] {
			if other.addr == p.addr {
				return fmt.Errorf("%v is twice among the candidates", p.addr)
			}
		}
	}
	switch {
	case in != o.in || out != o.out:
		return fmt.Errorf("%d outgoing links and %d incoming ones are counted as %d and %d", out, in, o.out, o.in)
	case in > o.cfg.Serve || out > o.cfg.Links:
		return fmt.Errorf("%d outgoing links of %d, and %d incoming ones of %d", out, o.cfg.Links, in, o.cfg.Serve)
	case o.linkTo(o.cfg.ID) != nil:
		return fmt.Errorf("there is a link to ourselves")
	}
	for _, b := range []struct {
		what    string
		n, most int
	}{
		{"passive candidates", passive, maxPassive},
		{"addresses of the join list", joined, maxJoin},
		{"connections that shake hands", pending, maxPending + 1},
		{"dial-backs at once", dialBacks, maxDialBacks},
		{"senders", senders, maxSenders},
		{"dials at once", dials, maxDialing},
		{"candidates in another part", len(o.mix.far), maxPassive},
		{"outdated peers", len(o.outdated), maxOutdated},
		{"roots remembered", len(o.root.seen), maxSeen},
	} {
		if b.n > b.most {
			return fmt.Errorf("%d %s, and there may be %d", b.n, b.what, b.most)
		}
	}
	return nil
}
