package control

import (
	"context"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync/atomic"
	"time"
)

const (
	// podmanHostName is a name that the forwarder of a Podman machine resolves to its own address.
	podmanHostName = "gateway.containers.internal."
	// podmanLookupFor is the timeout of a lookup of that name. The forwarder is on the same computer.
	podmanLookupFor = 3 * time.Second
)

// podmanHost is the address from which a Podman machine's forwarder connects to published ports.
var podmanHost = netip.AddrFrom4([4]byte{192, 168, 127, 1})

// podmanMachine recognizes the computer on which Podman's virtual machine runs, as on a Mac. Its
// zero value is ready to use.
type podmanMachine struct {
	// lookup resolves a name. Nil selects the system's resolver.
	lookup func(ctx context.Context, network, host string) ([]netip.Addr, error)
	// confirmed spares later requests the lookup. A failure is not kept, since it may be temporary.
	confirmed atomic.Bool
}

// isHost reports whether addr is the forwarder of the Podman machine in which the lab runs.
//
// The address alone proves nothing: on another engine it can belong to a container, or to a
// machine of the LAN. So Podman must have started this container, and its name server must know the
// forwarder, which it does only in a Podman machine. The name alone is not enough either, because a
// LAN's name server could answer it with any address.
func (p *podmanMachine) isHost(ctx context.Context, addr netip.Addr) bool {
	if addr != podmanHost || os.Getenv("container") != "podman" {
		return false
	}
	if p.confirmed.Load() {
		return true
	}
	lookup := p.lookup
	if lookup == nil {
		lookup = net.DefaultResolver.LookupNetIP
	}
	ctx, cancel := context.WithTimeout(ctx, podmanLookupFor)
	defer cancel()
	found, err := lookup(ctx, "ip4", podmanHostName)
	if err != nil || !slices.ContainsFunc(found, func(a netip.Addr) bool { return a.Unmap() == addr }) {
		return false
	}
	p.confirmed.Store(true)
	return true
}
