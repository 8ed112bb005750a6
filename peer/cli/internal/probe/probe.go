// Package probe runs the network tests of `peer doctor`. It does all the I/O, and package doctor
// turns the observations into findings.
//
// It contacts the multicast group, the addresses in the join list, this machine's own ports, and
// the peers that it discovers through them. It publishes nothing and does not join the mesh: it
// announces that it accepts no links, and its handshakes create none.
package probe

import (
	"context"
	"net/netip"
	"runtime"
	"sync"
	"time"

	"hearsay/internal/core/doctor"
	"hearsay/internal/core/wire"
	"hearsay/internal/discovery"
	"hearsay/peer/internal/perimeter"
	"hearsay/peer/node"
)

// maxPeers is the most addresses that the doctor visits. The report says if there are more.
const maxPeers = 64

// Config describes the peer whose connectivity to the mesh is checked.
type Config struct {
	node.Config                   // must have passed node.Config.Check
	Services    map[string]string // other addresses that the peer would listen on, keyed by flag name
	KeyErr      error             // why the peer's key file cannot be used, or nil
	Running     netip.AddrPort    // the link address of the local peer that CLI commands connect to, if any
	Silent      bool              // CLI commands find a local peer, but it does not answer
	Confined    bool              // without a key, the peer would link only on loopback
}

// run holds the state of one run of the doctor.
type run struct {
	cfg     Config
	id      wire.ID
	own     []netip.Prefix // this machine's addresses
	source  netip.Addr     // the host of --listen, if it has one
	calls   *calls
	running *running // the peer that runs on this machine, or nil

	perimeter *perimeter.Perimeter // the addresses with which the peer would link

	mu   sync.Mutex
	seen doctor.Observations
}

// Run examines this machine and the mesh. It takes three seconds, and a few more if something does not answer.
func Run(ctx context.Context, cfg Config) *doctor.Observations {
	if !cfg.Group.IsValid() {
		cfg.Group = discovery.DefaultGroup
	}
	r := &run{cfg: cfg, id: node.NewID(), own: ownAddresses()}
	r.perimeter = perimeter.New(cfg.Keys != nil, cfg.ExpectOpen)
	if cfg.Confined {
		r.perimeter.Confine()
	}
	r.seen.System = runtime.GOOS
	if cfg.Keys != nil {
		r.id = cfg.Keys.ID()
		r.seen.Keys = cfg.Keys.Fingerprints()
	}
	if at, err := netip.ParseAddrPort(cfg.ListenAddr()); err == nil && !at.Addr().IsUnspecified() {
		r.source = at.Addr()
	}
	r.checkInterfaces()
	listener := r.checkPorts()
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

// offset returns how far a timestamp that was just received is ahead of the local clock.
func offset(theirs time.Time) *time.Duration { return new(time.Until(theirs)) }
