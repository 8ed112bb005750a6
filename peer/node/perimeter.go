package node

import (
	"context"
	"net/netip"
	"time"

	"hearsay/peer/internal/perimeter"
	"hearsay/peer/internal/shell/gateway"
)

func init() {
	gateway.Confine = func(c gateway.Config) { c.(*Config).confined = true }
}

func (c *Config) perimeter() *perimeter.Perimeter {
	p := perimeter.New(c.Keys != nil, c.ExpectOpen)
	if c.confined {
		p.Confine()
	}
	return p
}

// admitClient returns an error if a client is outside the perimeter, and reports that client.
func (n *Node) admitClient(who string, from netip.Addr) error {
	why := n.perimeter.Check(from)
	if why != nil {
		n.shell.Tell(func(now time.Time) { n.monitor.RefusedOutsider(now, who, from.Unmap(), why) })
	}
	return why
}

// checkDoors returns an error if this node's links would bypass MQTT's passwords or ACL.
func (n *Node) checkDoors() error {
	return perimeter.Doors{Listen: n.Addr().String(), Join: n.cfg.Join}.CheckBeside(n.perimeter)
}

// confine keeps a node without a key on loopback. Its listener does not ensure that, since the node
// also dials the peers that it hears.
func (n *Node) confine() error { return n.shell.Call(context.Background(), n.links.Confine) }
