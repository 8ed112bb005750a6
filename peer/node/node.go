// Package node runs one peer of a mesh: the sockets, the clock and the one event loop around the pure
// protocol of package mesh. It is also the library that another program embeds:
//
//	n, err := node.Start(node.Config{Name: "billing"})
//	if err != nil { … }
//	defer n.Close()
//	n.Publish(ctx, []byte("hello"))
//	for m := range n.Subscribe().All(ctx) {
//		fmt.Println(m.Name, string(m.Text))
//	}
//
// All methods of Node may be called from several goroutines at once. A [Subscription] has one reader at a time.
package node

import (
	"context"
	cryptorand "crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/maphash"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"sync"
	"time"

	"hearsay/internal/outbox"
	"hearsay/internal/presence"
	"hearsay/internal/readers"
	"hearsay/peer/discovery"
	"hearsay/peer/internal/disk"
	"hearsay/peer/internal/memory"
	"hearsay/peer/internal/pages"
	"hearsay/peer/keys"
	"hearsay/peer/mesh"
	"hearsay/peer/wire"
)

// ErrClosed is returned once the node has been closed.
var ErrClosed = outbox.ErrClosed

// Node is one running peer.
type Node struct {
	cfg      Config
	log      *slog.Logger
	tel      Telemetry // nil when there is none
	clock    *clock
	id       wire.ID
	addr     netip.AddrPort // of the listener
	network  Network
	listener net.Listener
	udp      Multicast   // nil when there is none
	store    *dataFolder // nil without Config.Data

	// The loop's inputs. Each is bounded; whoever finds one full waits, or is held back by TCP.
	inbox     chan *input // without a buffer: a link waits with one read, so one that says much does not hold up the others
	calls     chan func(now time.Time)
	outgoing  outgoing
	transient transient

	// Of the loop alone, which holds turn except while it waits, and for good once it has ended.
	turn      sync.Mutex
	timer     *time.Timer
	leaving   bool
	collector collector
	grower    pages.Grower // of the loop alone
	mesh      *mesh.Mesh
	conns     map[wire.Conn]*conn
	dialling  map[wire.Conn]context.CancelFunc
	open      int // connections whose reader has not ended, those included that were hung up
	dirty     []*conn
	subs      readers.Set[*Subscription]
	values    values
	unread    uint64 // messages that readers missed
	gaps      uint64 // that readers were told of
	selfTest  selfTest
	strangers strangers
	rejected  map[wire.Reason]uint64 // what the shell itself turned away
	expiring  time.Time              // since when there are links whose key was removed; zero if there are none
	warned    map[string]ration      // of the log, by the text of the warning
	links     ration                 // of the log, for links that come up and go down
	resolving bool
	slowDNS   bool   // the last look-up took resolveFor or longer
	joinFull  uint64 // how often the join list stood for more addresses than we take
	watch     watch
	changes   meshChanges
	company   company
	states    stateWatch
	evidence  evidence
	checkups  checkups
	asks      asks
	present   present

	shortfalls shortfalls
	brake      disk.Brake
	lags       lags

	extensions []func(*Status) // see ExtendStatus

	stop     chan struct{} // closed when the loop has ended
	after    sync.Mutex    // of what is the loop's, from then on
	stopOnce sync.Once
	leave    chan struct{}   // closed to ask the loop to end
	life     context.Context // of dials and look-ups
	die      context.CancelFunc
	wg       sync.WaitGroup
}

const (
	// callsLen is how many calls of other goroutines may wait for the loop.
	callsLen = 64
	// maxConns bounds connections of any kind, handshakes included: more than every slot that a peer
	// can offer and every handshake that the overlay lets wait. At the limit a new one is closed at
	// once, and counted as busy.
	maxConns = 1024
)

// Start restores what Config.Data holds, opens the sockets and runs the node until Close. An error is a *ConfigError
// where a field of the Config is to blame.
func Start(cfg Config) (*Node, error) {
	if lab, ok := cfg.Network.(starter); ok {
		return lab.StartNode(cfg, pause)
	}
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, err
	}
	n := &Node{
		cfg: cfg, log: cfg.Log, tel: cfg.Telemetry, network: cfg.Network,
		inbox: make(chan *input), calls: make(chan func(time.Time), callsLen),
		conns: map[wire.Conn]*conn{}, dialling: map[wire.Conn]context.CancelFunc{},
		rejected: map[wire.Reason]uint64{}, warned: map[string]ration{},
		stop: make(chan struct{}), leave: make(chan struct{}),
	}
	n.life, n.die = context.WithCancel(context.Background())
	n.outgoing.ready = make(chan struct{}, 1)
	if n.network == nil {
		n.network = realNetwork{}
	}
	n.clock = newClock()
	ids := outbox.NewKeys(maphash.MakeSeed())
	saved, err := n.readData(&ids) // first, so that no peer waits for this one meanwhile
	if err != nil {
		return nil, err
	}
	if err := n.openSockets(&cfg); err != nil {
		n.abandonData()
		return nil, err
	}
	if cfg.Keys != nil {
		n.logKeys("this mesh has a key")
	} else if !cfg.SendOnly && !cfg.ShortLived { // a sender would warn at each run, of what the peers have chosen
		n.log.Warn("this mesh is open: whoever is on this network can read and speak (`peer keygen` makes a key)")
	}
	now := n.clock.now()
	rng := rand.New(rand.NewPCG(seeds(cfg.Seed)))
	if n.id = cfg.ID; n.id == "" {
		n.id = wire.NewID(rng)
	}
	mc := mesh.Config{
		ID: n.id, Epoch: newEpoch(), Name: cfg.Name, Port: n.addr.Port(),
		Advertise: n.advertised(), JoinPorts: joinPorts(cfg.Join), ShortLived: cfg.ShortLived,
		Links: cfg.Links, Serve: cfg.Serve, Join: len(cfg.Join) > 0, Proven: cfg.Keys != nil,
		Retain: cfg.Retain, RetainBytes: cfg.RetainBytes, History: cfg.History, SendOnly: cfg.SendOnly, Saves: n.Saves(),
	}
	if n.Saves() {
		mc.DiskBytes = n.store.most
		mc.DiskChosen = cfg.RetainBytes64 != 0
	}
	n.evidence.memory = cfg.memoryWarning(memory.Limit)
	for _, w := range n.evidence.memory {
		n.log.Warn(w.Text, "cause", w.Cause, "remedy", w.Remedy)
	}
	if n.tel != nil {
		mc.Sample = n.tel.Sample
	}
	if limiter, ok := n.tel.(TraceLimiter); ok {
		mc.Admit = limiter.Admit
	}
	n.mesh = mesh.New(mc, now, rng)
	n.mesh.Log().ValueTable().SetLimits(cfg.valueLimits())
	if cfg.HugePages {
		n.useHugePages()
	}
	n.restore(now, saved)
	n.openOutbox(now, ids)
	n.present.state = presence.New(n.mesh.TransientSelf(), cfg.Name, now)
	n.values.known = make(chan struct{})
	n.watch = watch{tell: cfg.Watch, reader: rawReader(n.mesh.Log())}
	n.company.found = make(chan struct{})
	n.alone(now)
	n.selfTest.begin(now, n.udp != nil)
	n.turn.Lock()
	n.timer = time.NewTimer(time.Hour)
	n.collector.requests = make(chan struct{}, 1)
	n.wg.Go(n.collect)
	n.wg.Go(n.accept)
	if n.udp != nil {
		n.wg.Go(n.hear)
	}
	if n.cfg.Keys != nil {
		n.wg.Go(n.renewKeys)
	}
	if n.Saves() {
		n.wg.Go(n.runWriter)
	}
	go func() {
		n.loop()
		n.shutdown()
	}()
	return n, nil
}

// openSockets opens the listener and the multicast group, and completes cfg by what it learns.
func (n *Node) openSockets(cfg *Config) (err error) {
	if n.listener, err = n.network.Listen(cfg.Listen); err != nil {
		return &ConfigError{"Listen", err}
	}
	if n.addr, err = netip.ParseAddrPort(n.listener.Addr().String()); err != nil {
		n.listener.Close()
		return fmt.Errorf("listener's address: %w", err)
	}
	if cfg.Name == "" {
		host, _ := os.Hostname()
		cfg.Name = NameAt(host, n.addr)
		n.cfg.Name = cfg.Name
	}
	if host := n.boundHost(); host.IsValid() {
		cfg.Listen = n.addr.String() // its host may have been a name
		n.life = withSource(n.life, host)
	}
	if !cfg.NoMulticast {
		if n.udp, err = n.network.Multicast(*cfg); err != nil {
			n.listener.Close()
			return multicastError(err)
		}
	}
	return nil
}

// NameAt is the name of a peer that was given none: its machine's, and from the second peer of a machine on its port
// besides, so that each has a name of its own.
func NameAt(host string, listener netip.AddrPort) string {
	if listener.Port() == wire.MinPort {
		return wire.SanitizeName(host)
	}
	port := fmt.Sprintf("-%d", listener.Port())
	return wire.SanitizeName(host[:min(len(host), wire.MaxName-len(port))] + port)
}

// multicastError tells a missing interface from a group that cannot be.
func multicastError(err error) error {
	if _, ok := errors.AsType[*discovery.InterfaceError](err); ok {
		return &ConfigError{"Interfaces", err}
	}
	return &ConfigError{"Group", err}
}

// seeds returns the two halves of the seed, drawn if it is zero.
func seeds(seed uint64) (a, b uint64) {
	if seed != 0 {
		return seed, ^seed
	}
	var buf [16]byte
	cryptorand.Read(buf[:])
	return binary.LittleEndian.Uint64(buf[:8]), binary.LittleEndian.Uint64(buf[8:])
}

// ID is the node's peer ID, drawn at its start.
func (n *Node) ID() wire.ID { return n.id }

// NewID draws a peer ID for Config.ID.
func NewID() wire.ID { return wire.NewID(rand.New(rand.NewPCG(seeds(0)))) }

// Addr is the address of the node's listener.
func (n *Node) Addr() netip.AddrPort { return n.addr }

// Keys are the node's; nil in an open mesh.
func (n *Node) Keys() *keys.Ring { return n.cfg.Keys }

// Name is the node's name.
func (n *Node) Name() string { return n.cfg.Name }

// Done is closed once the node has stopped.
func (n *Node) Done() <-chan struct{} { return n.stop }

// shutdown runs after the loop: it closes what is open and waits for everybody.
func (n *Node) shutdown() {
	n.listener.Close()
	n.die()
	for _, c := range n.conns {
		c.net.Close()
	}
	if n.udp != nil {
		n.udp.Close()
	}
	close(n.stop) // first, or a reader that wakes would take the end for its own Close, and leave its backlog
	for _, s := range n.subs.All() {
		s.end(ErrClosed)
	}
}

// call runs f on the loop and waits until it has run.
func (n *Node) call(ctx context.Context, f func(now time.Time)) error {
	done := make(chan struct{})
	select {
	case n.calls <- func(now time.Time) { f(now); close(done) }:
	case <-n.stop:
		return ErrClosed
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	select {
	case <-done:
		return nil
	case <-n.stop: // f has run by now, or never will
	}
	select {
	case <-done:
		return nil
	default:
		return ErrClosed
	}
}

// tell has f run on the loop soon. It reports whether the node still runs.
func (n *Node) tell(f func(now time.Time)) bool {
	select {
	case n.calls <- f:
		return true
	case <-n.stop:
		return false
	}
}
