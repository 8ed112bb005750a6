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
	"fmt"
	"hash/maphash"
	"net/netip"
	"time"

	"hearsay/internal/outbox"
	"hearsay/internal/presence"
	"hearsay/internal/readers"
	"hearsay/peer/internal/loop"
	"hearsay/peer/internal/memory"
	"hearsay/peer/internal/pages"
	"hearsay/peer/internal/sending"
	"hearsay/peer/keys"
	"hearsay/peer/mesh"
	"hearsay/peer/node/internal/diagnosis"
	"hearsay/peer/node/internal/folder"
	"hearsay/peer/node/internal/shell"
	"hearsay/peer/node/internal/transport"
	"hearsay/peer/wire"
)

// ErrClosed is returned once the node has been closed.
var ErrClosed = outbox.ErrClosed

// Node is one running peer.
type Node struct {
	cfg     Config
	shell   *shell.Shell
	sender  *sending.Sender
	links   *transport.Links
	monitor *diagnosis.Monitor
	tel     Telemetry      // nil when there is none
	folder  *folder.Folder // nil without Config.Data

	transient transient

	// Of the loop alone.
	collector collector
	grower    pages.Grower // of the loop alone
	subs      readers.Set[*Subscription]
	values    values
	unread    uint64 // messages that readers missed
	gaps      uint64 // that readers were told of
	watch     watch
	states    stateWatch
	asks      asks
	present   present

	shortfalls shortfalls
	lags       lags

	extensions []func(*Status) // see ExtendStatus

}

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
	n := &Node{tel: cfg.Telemetry}
	n.shell = shell.New(loop.New(loop.Steps{
		BeginTurn: n.beginTurn, EndTurn: n.endTurn,
		BeginLeaving: n.beginLeaving, MayEnd: func() bool { return n.sender.HandedOn() }, End: n.lastTurn,
	}), cfg.Log)
	ids := outbox.NewKeys(maphash.MakeSeed())
	n.folder, err = folder.Open(n.shell, cfg.folder(), &ids) // first, so that no peer waits for this one meanwhile
	if err != nil {
		return nil, &ConfigError{"Data", err}
	}
	sockets, err := openSockets(&cfg)
	if err != nil {
		n.folder.Abandon()
		return nil, err
	}
	n.cfg = cfg
	n.monitor = diagnosis.New(n.shell, cfg.diagnosis())
	renew := func(now time.Time) { n.sender.Renew(now) }
	n.links = transport.New(n.shell, cfg.transport(n.folder.Brake(), renew), sockets, n.monitor)
	if cfg.Keys != nil {
		n.links.LogKeys("this mesh has a key")
	} else if !cfg.SendOnly && !cfg.ShortLived { // a sender would warn at each run, of what the peers have chosen
		n.shell.Log.Warn("this mesh is open: whoever is on this network can read and speak (`peer keygen` makes a key)")
	}
	now := n.shell.Now()
	rng := shell.NewRand(cfg.Seed)
	if n.shell.ID = cfg.ID; n.shell.ID == "" {
		n.shell.ID = wire.NewID(rng)
	}
	mc := mesh.Config{
		ID: n.shell.ID, Epoch: sending.NewEpoch(), Name: cfg.Name, Port: sockets.Addr.Port(),
		Advertise: n.links.Advertised(), JoinPorts: transport.JoinPorts(cfg.Join), ShortLived: cfg.ShortLived,
		Links: cfg.Links, Serve: cfg.Serve, Join: len(cfg.Join) > 0, Proven: cfg.Keys != nil,
		Retain: cfg.Retain, RetainBytes: cfg.RetainBytes, History: cfg.History, SendOnly: cfg.SendOnly, Saves: n.Saves(),
	}
	if n.Saves() {
		mc.DiskBytes = n.folder.Limit()
		mc.DiskChosen = cfg.RetainBytes64 != 0
	}
	n.collector.warnings = cfg.memoryWarning(memory.Limit)
	for _, w := range n.collector.warnings {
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
	n.monitor.Start(now, n.links)
	n.links.RejoinWhileAlone(n.monitor.AloneSince)
	n.collector.requests = make(chan struct{}, 1)
	n.shell.Go(n.collect)
	n.links.Start(now)
	n.folder.Start(n.sender.Unsaved())
	go n.run()
	return n, nil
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

// ID is the node's peer ID, drawn at its start.
func (n *Node) ID() wire.ID { return n.shell.ID }

// NewID draws a peer ID for Config.ID.
func NewID() wire.ID { return wire.NewID(shell.NewRand(0)) }

// Addr is the address of the node's listener.
func (n *Node) Addr() netip.AddrPort { return n.links.Addr() }

// Keys are the node's; nil in an open mesh.
func (n *Node) Keys() *keys.Ring { return n.cfg.Keys }

// Name is the node's name.
func (n *Node) Name() string { return n.cfg.Name }

// Done is closed once the node has stopped.
func (n *Node) Done() <-chan struct{} { return n.shell.Done() }
