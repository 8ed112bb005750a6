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
	"errors"
	"fmt"
	"hash/maphash"
	"net"
	"net/netip"
	"os"
	"time"

	"hearsay/internal/outbox"
	"hearsay/internal/presence"
	"hearsay/internal/readers"
	"hearsay/peer/discovery"
	"hearsay/peer/internal/loop"
	"hearsay/peer/internal/memory"
	"hearsay/peer/internal/pages"
	"hearsay/peer/internal/sending"
	"hearsay/peer/keys"
	"hearsay/peer/mesh"
	"hearsay/peer/node/internal/folder"
	"hearsay/peer/node/internal/shell"
	"hearsay/peer/wire"
)

// ErrClosed is returned once the node has been closed.
var ErrClosed = outbox.ErrClosed

// Node is one running peer.
type Node struct {
	cfg      Config
	shell    *shell.Shell
	sender   *sending.Sender
	tel      Telemetry      // nil when there is none
	addr     netip.AddrPort // of the listener
	network  Network
	listener net.Listener
	udp      Multicast      // nil when there is none
	folder   *folder.Folder // nil without Config.Data

	// The loop's inputs. Each is bounded; whoever finds one full waits, or is held back by TCP.
	inbox     chan *input // without a buffer: a link waits with one read, so one that says much does not hold up the others
	transient transient

	// Of the loop alone.
	collector collector
	grower    pages.Grower // of the loop alone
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
	links     shell.Ration           // of the log, for links that come up and go down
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
	lags       lags

	extensions []func(*Status) // see ExtendStatus

	dials context.Context // of dials and look-ups
}

const (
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
		cfg: cfg, tel: cfg.Telemetry, network: cfg.Network,
		inbox: make(chan *input),
		conns: map[wire.Conn]*conn{}, dialling: map[wire.Conn]context.CancelFunc{},
		rejected: map[wire.Reason]uint64{},
	}
	n.shell = shell.New(loop.New(loop.Steps{
		BeginTurn: n.beginTurn, EndTurn: n.endTurn,
		BeginLeaving: n.beginLeaving, MayEnd: func() bool { return n.sender.HandedOn() }, End: n.lastTurn,
	}), cfg.Log)
	n.dials = n.shell.Context()
	if n.network == nil {
		n.network = realNetwork{}
	}
	ids := outbox.NewKeys(maphash.MakeSeed())
	n.folder, err = folder.Open(n.shell, cfg.folder(), &ids) // first, so that no peer waits for this one meanwhile
	if err != nil {
		return nil, &ConfigError{"Data", err}
	}
	if err := n.openSockets(&cfg); err != nil {
		n.folder.Abandon()
		return nil, err
	}
	if cfg.Keys != nil {
		n.logKeys("this mesh has a key")
	} else if !cfg.SendOnly && !cfg.ShortLived { // a sender would warn at each run, of what the peers have chosen
		n.shell.Log.Warn("this mesh is open: whoever is on this network can read and speak (`peer keygen` makes a key)")
	}
	now := n.shell.Now()
	rng := shell.NewRand(cfg.Seed)
	if n.shell.ID = cfg.ID; n.shell.ID == "" {
		n.shell.ID = wire.NewID(rng)
	}
	mc := mesh.Config{
		ID: n.shell.ID, Epoch: sending.NewEpoch(), Name: cfg.Name, Port: n.addr.Port(),
		Advertise: n.advertised(), JoinPorts: joinPorts(cfg.Join), ShortLived: cfg.ShortLived,
		Links: cfg.Links, Serve: cfg.Serve, Join: len(cfg.Join) > 0, Proven: cfg.Keys != nil,
		Retain: cfg.Retain, RetainBytes: cfg.RetainBytes, History: cfg.History, SendOnly: cfg.SendOnly, Saves: n.Saves(),
	}
	if n.Saves() {
		mc.DiskBytes = n.folder.Limit()
		mc.DiskChosen = cfg.RetainBytes64 != 0
	}
	n.evidence.memory = cfg.memoryWarning(memory.Limit)
	for _, w := range n.evidence.memory {
		n.shell.Log.Warn(w.Text, "cause", w.Cause, "remedy", w.Remedy)
	}
	if n.tel != nil {
		mc.Sample = n.tel.Sample
	}
	if limiter, ok := n.tel.(TraceLimiter); ok {
		mc.Admit = limiter.Admit
	}
	n.shell.Mesh = mesh.New(mc, now, rng)
	n.shell.Mesh.Log().ValueTable().SetLimits(cfg.valueLimits())
	if cfg.HugePages {
		n.useHugePages()
	}
	n.folder.Restore(now)
	n.sender = sending.New(n.shell.Loop, n.shell.Mesh, cfg.outbox(ids, n.folder.Disk()), cfg.SendOnly, now)
	n.present.state = presence.New(n.shell.Mesh.TransientSelf(), cfg.Name, now)
	n.watch = watch{tell: cfg.Watch, reader: rawReader(n.shell.Mesh.Log())}
	n.company.found = make(chan struct{})
	n.alone(now)
	n.selfTest.begin(now, n.udp != nil)
	n.collector.requests = make(chan struct{}, 1)
	n.shell.Go(n.collect)
	n.shell.Go(n.accept)
	if n.udp != nil {
		n.shell.Go(n.hear)
	}
	if n.cfg.Keys != nil {
		n.shell.Go(n.renewKeys)
	}
	n.folder.Start(n.sender.Unsaved())
	go n.run()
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
		n.dials = withSource(n.dials, host)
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

// ID is the node's peer ID, drawn at its start.
func (n *Node) ID() wire.ID { return n.shell.ID }

// NewID draws a peer ID for Config.ID.
func NewID() wire.ID { return wire.NewID(shell.NewRand(0)) }

// Addr is the address of the node's listener.
func (n *Node) Addr() netip.AddrPort { return n.addr }

// Keys are the node's; nil in an open mesh.
func (n *Node) Keys() *keys.Ring { return n.cfg.Keys }

// Name is the node's name.
func (n *Node) Name() string { return n.cfg.Name }

// Done is closed once the node has stopped.
func (n *Node) Done() <-chan struct{} { return n.shell.Done() }
