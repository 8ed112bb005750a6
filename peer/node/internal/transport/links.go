package transport

import (
	"context"
	"maps"
	"net"
	"net/netip"
	"slices"
	"time"

	"hearsay/internal/core/wire"
	"hearsay/internal/discovery"
	"hearsay/peer/internal/perimeter"
	"hearsay/peer/internal/shell/disk"
	"hearsay/peer/keys"
	"hearsay/peer/node/internal/shell"
)

// Network dials and looks up names. It is part of node.Network.
type Network interface {
	Dial(ctx context.Context, addr netip.AddrPort) (net.Conn, error)
	Resolve(ctx context.Context, join []string) ([]netip.AddrPort, error)
}

// Multicast sends and receives the UDP announcements by which peers discover each other. It has the same methods as node.Multicast.
type Multicast interface {
	Send(data []byte) error
	SendTo(data []byte, to netip.AddrPort) error
	Receive() <-chan discovery.Datagram
	Changes() <-chan struct{}
	Close() error
}

// Sockets holds the sockets that a node has opened.
type Sockets struct {
	Network  Network
	Listener net.Listener
	// Addr is the address of the listener.
	Addr netip.AddrPort
	// Group is nil if there is no multicast.
	Group Multicast
}

// Config is the part of a node's configuration that the transport needs. See node.Config for the first six fields.
type Config struct {
	Keys       *keys.Ring
	Listen     string
	Advertise  string
	Group      netip.AddrPort
	Interfaces []string
	Join       []string
	// Perimeter is the set of addresses with which the peer links.
	Perimeter *perimeter.Perimeter
	// Visitor is true if no other peer dials this one, so its port does not matter.
	Visitor bool
	// Brake delays large reads while writing to the disk is far behind.
	Brake *disk.Brake
	// Renew makes this peer publish under a fresh identity (a new epoch).
	// It is called on the event loop when another peer impersonates this one.
	Renew func(now time.Time)
}

// Observer is notified of problems that may prevent this peer from joining its mesh. Its methods run on the event loop, unless
// their comments say otherwise.
type Observer interface {
	// ConnFailed reports why a dial or a handshake failed.
	// It is called just before the protocol core emits its own event for that failure.
	ConnFailed(id wire.Conn, why error)
	// Resolved is called after each DNS lookup of the addresses in Config.Join.
	Resolved(err error)
	// HeardOtherVersion is called for an announcement of another protocol version.
	HeardOtherVersion(from netip.AddrPort, err *wire.Error)
	// HeardOtherKey is called for an announcement that is not signed with any of this peer's keys. It runs outside the event
	// loop.
	HeardOtherKey(from netip.AddrPort, announcement *wire.Announcement)
	// MetOtherKey is called for a connection whose remote peer shares no key with this peer.
	MetOtherKey(addr netip.AddrPort)
	// HeardOutsider is called for an announcement from outside the perimeter.
	HeardOutsider(now time.Time, name string, addr netip.AddrPort, why error)
	// RefusedHello is called for a HELLO from outside the perimeter.
	RefusedHello(now time.Time, hello *wire.Hello, from netip.Addr, why error)
	// KeyFileUnusable reports why the key file cannot be used, or nil if it can be used again. It
	// runs outside the event loop.
	KeyFileUnusable(why error)
	// KeysChanged is called after the key file has changed. It runs outside the event loop.
	KeysChanged()
}

// Links manages a node's connections and its discovery of other peers.
type Links struct {
	shell    *shell.Shell
	observer Observer
	cfg      Config
	sockets  Sockets
	bound    netip.Addr      // the IP address that the listener is bound to; invalid for a wildcard address
	dials    context.Context // the context for dials; it ends with the event loop, and carries the source address

	// inbox carries the data of each read to the event loop.
	// It is unbuffered, so each connection has at most one read waiting, and a busy connection cannot delay the others.
	inbox    chan *Input
	conns    map[wire.Conn]*conn              // the connections that the core uses
	dialling map[wire.Conn]context.CancelFunc // the dials that are running
	// openConns counts the connections whose reader is still running, including connections that are closing.
	openConns int
	dirty     []*conn                // the connections that the next Flush must write to or close
	closed    map[wire.Reason]uint64 // connections that the transport closed on its own, by reason
	// expiredSince is when replaceExpired first found links whose key has been removed from the key file. It is zero if there are none.
	expiredSince time.Time

	announcer announcer
	resolver  resolver
	checkups  checkups
}

// New returns a transport for sockets that are already open. It does not use them until Start is called.
func New(sh *shell.Shell, cfg Config, sockets Sockets, observer Observer) *Links {
	l := &Links{
		shell: sh, observer: observer, cfg: cfg, sockets: sockets, bound: BoundHost(cfg.Listen, sockets.Addr), inbox: make(chan *Input),
		conns: map[wire.Conn]*conn{}, dialling: map[wire.Conn]context.CancelFunc{}, closed: map[wire.Reason]uint64{},
	}
	l.dials = withSource(sh.Context(), l.bound)
	l.announcer = announcer{shell: sh, observer: observer, cfg: &l.cfg, group: sockets.Group}
	l.resolver = resolver{shell: sh, observer: observer, network: sockets.Network, dials: l.dials, join: cfg.Join, perimeter: cfg.Perimeter}
	return l
}

// Start begins to accept connections, receive announcements and reload the key file. Call it before the event loop's first
// turn.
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

// Close closes the sockets. Call it in the event loop's last turn. It ignores errors, because nothing can be done about them.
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

// LocalAddr returns the local IP address of a connection. The result is invalid if the address is unknown.
func (l *Links) LocalAddr(id wire.Conn) netip.Addr {
	c := l.conns[id]
	if c == nil {
		return netip.Addr{}
	}
	own, _ := netip.ParseAddrPort(c.net.LocalAddr().String()) // after an error, own is the invalid address
	return own.Addr().Unmap()
}

// Announcements counts the UDP datagrams of peer discovery. node.AnnounceStatus explains the fields.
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

// AddFaults adds the transport's counters to two maps. The closed map counts the connections that the transport closed on its
// own, by reason. The limits map counts how often each limit was reached.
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
