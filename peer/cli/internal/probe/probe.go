// Package probe makes the observations of `peer doctor`. It is the shell around package doctor: sockets, clock and goroutines.
//
// It contacts the group, the join list, this machine's own ports and the peers that they lead to. It publishes nothing and is no peer itself: it announces
// that it has no slots, and shakes hands for a purpose that makes no link. See askOlder for the one exception.
package probe

import (
	"context"
	"net/netip"
	"runtime"
	"sync"
	"time"

	"hearsay/peer/discovery"
	"hearsay/peer/internal/doctor"
	"hearsay/peer/node"
	"hearsay/peer/wire"
)

// maxPeers is how many addresses are visited. The report says if there are more.
const maxPeers = 64

// Config is the peer whose way to the mesh is checked.
type Config struct {
	node.Config                   // checked by its Check
	Services    map[string]string // further addresses that it would listen at, by their flags
	KeyErr      error             // its key file cannot be used
	Running     netip.AddrPort    // where the peer that commands find takes links, if there is one
	Silent      bool              // commands find a peer, and it does not answer
}

// run is one run of the doctor.
type run struct {
	cfg     Config
	id      wire.ID
	own     []netip.Prefix // this machine's addresses
	source  netip.Addr     // the host of --listen, if it has one
	calls   *calls
	running *running // nil if there is none

	mu   sync.Mutex
	seen doctor.Observations
}

// Run looks at this machine and at the mesh. It takes three seconds, and a few more where something does not answer.
func Run(ctx context.Context, cfg Config) *doctor.Observations {
	if !cfg.Group.IsValid() {
		cfg.Group = discovery.DefaultGroup
	}
	r := &run{cfg: cfg, id: node.NewID(), own: ownAddresses()}
	r.seen.System = runtime.GOOS
	if cfg.Keys != nil {
		r.id = cfg.Keys.ID()
		r.seen.Keys = cfg.Keys.Fingerprints()
	}
	if at, err := netip.ParseAddrPort(cfg.ListenAddr()); err == nil && !at.Addr().IsUnspecified() {
		r.source = at.Addr()
	}
	r.lookAtInterfaces()
	listener := r.lookAtPorts()
	r.calls = answerCalls(listener, cfg.Keys)
	defer r.calls.close()
	if cfg.KeyErr != nil {
		r.seen.KeyErr = cfg.KeyErr.Error()
		r.seen.Ports.Unsure = "without the key, it cannot ask a peer there"
		return &r.seen
	}

	var seeds []seed
	var lookups sync.WaitGroup
	lookups.Go(func() { seeds = r.lookUp(ctx) })
	if !cfg.NoMulticast && len(r.seen.Network.Used) > 0 {
		r.listenAndAsk(ctx)
	}
	r.findRunning(ctx)
	lookups.Wait()
	var dialling sync.WaitGroup
	dialling.Go(func() { r.seen.Advertised = r.dialAdvertised(ctx) })
	r.visitAll(ctx, seeds)
	dialling.Wait()
	return &r.seen
}

func text(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

func result(yes bool) doctor.Result {
	if yes {
		return doctor.Yes
	}
	return doctor.No
}

// offset is how far a time that has just come is ahead of our clock.
func offset(theirs time.Time) *time.Duration { return new(time.Until(theirs)) }
