package transport

import (
	"context"
	"maps"
	"net"
	"net/netip"
	"slices"
	"time"

	"hearsay/peer/discovery"
	"hearsay/peer/internal/disk"
	"hearsay/peer/keys"
	"hearsay/peer/node/internal/shell"
	"hearsay/peer/wire"
)

// Network dials and looks up names. It is part of node.Network.
type Network interface {
	Dial(ctx context.Context, addr netip.AddrPort) (net.Conn, error)
	Resolve(ctx context.Context, join []string) ([]netip.AddrPort, error)
}

// Multicast carries announcements. It is node.Multicast.
type Multicast interface {
	Send(data []byte) error
	SendTo(data []byte, to netip.AddrPort) error
	Receive() <-chan discovery.Datagram
	Changes() <-chan struct{}
	Close() error
}

// Sockets are what a node has opened.
type Sockets struct {
	Network  Network
	Listener net.Listener
	// Addr is the address of the listener.
	Addr netip.AddrPort
	// Group is nil if there is no multicast.
	Group Multicast
}

// Config is the transport's share of a node's config, which explains the first six fields.
type Config struct {
	Keys       *keys.Ring
	Listen     string
	Advertise  string
	Group      netip.AddrPort
	Interfaces []string
	Join       []string
	// Visitor says that no other peer links to this one, so that its port does not matter.
	Visitor bool
	// Brake holds large reads back while the disk is far behind.
	Brake *disk.Brake
	// Renew begins a new epoch. It is called on the loop, when another peer speaks in this one's name.
	Renew func(now time.Time)
}

// Observer is told what may keep this peer from its mesh. Its methods run on the loop, unless they say otherwise.
type Observer interface {
	// ConnFailed says why a dial or a handshake has failed. The core's event follows in the same turn.
	ConnFailed(id wire.Conn, why error)
	// Resolved follows each look-up of the join list.
	Resolved(err error)
	// HeardOtherVersion is for an announcement of another protocol version.
	HeardOtherVersion(from netip.AddrPort, err *wire.Error)
	// HeardOtherKey is for an announcement that proves none of this peer's keys. It runs off the loop.
	HeardOtherKey(from netip.AddrPort, announcement *wire.Announcement)
	// MetOtherKey is for a connection that proves none.
	MetOtherKey(addr netip.AddrPort)
	// KeysChanged follows a change of the key file. It runs off the loop.
	KeysChanged()
}

// Links is a node's connections, and its ways to find more.
type Links struct {
	shell    *shell.Shell
	observer Observer
	cfg      Config
	sockets  Sockets
	bound    netip.Addr      // the one address of the listener; invalid if it listens at all of them
	dials    context.Context // ends the dials with the loop, and has them come from that address

	inbox        chan *Input                      // has no buffer: a link waits with one read, so a busy one does not hold up the others
	conns        map[wire.Conn]*conn              // the connections that the core uses
	dialling     map[wire.Conn]context.CancelFunc // the dials that are running
	openConns    int                              // connections whose reader has not ended, those included that were hung up
	dirty        []*conn                          // connections for which this turn has frames, or a hang-up
	closed       map[wire.Reason]uint64           // connections that were closed without the core's asking, by reason
	expiredSince time.Time                        // since when there are links whose key was removed; zero if there are none

	announcer announcer
	resolver  resolver
	checkups  checkups
}

// New returns the transport over open sockets. It uses them from Start on.
func New(sh *shell.Shell, cfg Config, sockets Sockets, observer Observer) *Links {
	l := &Links{
		shell: sh, observer: observer, cfg: cfg, sockets: sockets, bound: BoundHost(cfg.Listen, sockets.Addr), inbox: make(chan *Input),
		conns: map[wire.Conn]*conn{}, dialling: map[wire.Conn]context.CancelFunc{}, closed: map[wire.Reason]uint64{},
	}
	l.dials = withSource(sh.Context(), l.bound)
	l.announcer = announcer{shell: sh, observer: observer, cfg: &l.cfg, group: sockets.Group}
	l.resolver = resolver{shell: sh, observer: observer, network: sockets.Network, dials: l.dials, join: cfg.Join}
	return l
}

// Start begins to accept connections, to hear announcements and to follow the key file. It is called before the loop's first turn.
func (l *Links) Start(now time.Time) {
	l.announcer.selfTest.begin(now, l.sockets.Group != nil)
	l.shell.Go(l.accept)
	if l.sockets.Group != nil {
		l.shell.Go(l.announcer.receive)
	}
	if l.cfg.Keys != nil {
		l.shell.Go(l.renewKeys)
	}
}

// Close closes the sockets, in the loop's last turn. Nothing is left to be done about their errors.
func (l *Links) Close() {
	_ = l.sockets.Listener.Close()
	for _, c := range l.conns {
		_ = c.net.Close()
	}
	if l.sockets.Group != nil {
		_ = l.sockets.Group.Close()
	}
}

func (l *Links) connIDs() []wire.Conn { return slices.Sorted(maps.Keys(l.conns)) }

// Name returns the name of the neighbor on a connection, and whether that connection is open.
func (l *Links) Name(id wire.Conn) (name string, open bool) {
	if c := l.conns[id]; c != nil {
		return c.name, true
	}
	return "", false
}

// LocalAddr returns this end's address of a connection. It is invalid if that is not known.
func (l *Links) LocalAddr(id wire.Conn) netip.Addr {
	c := l.conns[id]
	if c == nil {
		return netip.Addr{}
	}
	own, _ := netip.ParseAddrPort(c.net.LocalAddr().String()) // after an error it is invalid
	return own.Addr().Unmap()
}

// Announcements counts datagrams. node.AnnounceStatus explains the fields.
type Announcements struct {
	Sent, Heard, Bad, OtherKey, Replayed uint64
	Multicast                            string
}

// Announcements returns the counts since the start.
func (l *Links) Announcements() Announcements {
	a := &l.announcer
	return Announcements{
		Sent: a.selfTest.sent, Heard: a.selfTest.heard, Bad: a.selfTest.bad,
		OtherKey: a.otherKey.Load(), Replayed: a.replayed.Load(), Multicast: a.selfTest.word(a.group != nil),
	}
}

// AddFaults adds the connections that the transport has closed on its own, and the limits that it has reached.
func (l *Links) AddFaults(closed map[wire.Reason]uint64, limits map[string]uint64) {
	for reason, count := range l.closed {
		closed[reason] += count
	}
	if l.checkups.declined > 0 {
		limits["checkups"] = l.checkups.declined
	}
	if l.resolver.truncated > 0 {
		limits["join"] = l.resolver.truncated
	}
	if m, ok := l.sockets.Group.(*discovery.Multicast); ok && m.Stats().Dropped > 0 {
		limits["datagrams"] = m.Stats().Dropped
	}
}
