package bridge

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math"
	"net"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/coder/websocket"

	"hearsay/internal/core/mqtt/bridging"
	"hearsay/internal/core/mqtt/lineage"
	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/discovery/lookup"
	"hearsay/peer/mqtt/internal/convert"
	"hearsay/peer/mqtt/internal/gate"
	"hearsay/peer/mqtt/internal/transport"
	"hearsay/peer/mqtt/internal/wait"
)

const (
	// dialWithin is the timeout for a DNS lookup, and for a TCP handshake. After a timeout, the bridge tries the next address.
	dialWithin = 5 * time.Second
	// maxTargets bounds the IP addresses that are tried for one name.
	maxTargets = 8
	// bridgeKeepAlive is the bridge's MQTT Keep Alive, unless the remote broker sets a shorter one.
	// The bridge sends PINGREQ twice in each period.
	bridgeKeepAlive = 20 * time.Second
	// handshakeWithin limits the time from the TCP handshake to CONNACK.
	// It is longer than transport.ConnectWithin, because a busy peer may take that long to check the password.
	// If a peer hangs, the bridge notices the silence after 25 seconds, redials it for this long, and moves on within 45 seconds.
	handshakeWithin = transport.ConnectWithin + 5*time.Second
	// connectInterval is the least time between two handshakes. AWS IoT Core allows a client one CONNECT a second.
	connectInterval = time.Second
)

// target is one way to reach an address of the remote broker: through a proxy, or directly at one of its IP addresses.
type target struct {
	transport.Address
	dialAt   string // The host and port of the TCP connection: one IP address of the far end, or the proxy.
	proxy    proxy
	fallback bool // A proxy is configured for the address, but this target bypasses it as a last resort.
}

func (t target) String() string {
	switch {
	case t.proxy != proxy{}:
		return fmt.Sprintf("%v through the proxy %v", t.Address, t.proxy)
	case t.fallback:
		return fmt.Sprintf("%v without the proxy", t.Address)
	}
	return t.Address.String()
}

// dialer tries the far end's addresses until one accepts the bridge.
type dialer struct {
	*bridgeSettings
	maxPacket int
	dial      func(ctx context.Context, network, addr string) (net.Conn, error)
	now       func() time.Time // now reads the node's clock.

	interfaces []string // the peer's interfaces, on which it asks for NAME.local

	aliases []string        // further names of this site; a site has several after parts of its mesh have merged
	lineage lineage.Lineage // identifies this peer's data folder to the remote broker; zero without a folder

	last    target // the target of the last connection; zero before the first connection
	shunned bool   // The last target has disconnected the bridge, so the other targets are tried first.

	lastHandshake time.Time // when the last handshake ended, whether or not it succeeded

	speaks311 map[transport.Address]bool // the addresses that have hung up on CONNECT, and have answered MQTT 3.1.1 since
}

// dialedConn is a connection that the far end has accepted.
type dialedConn struct {
	net.Conn
	raw net.Conn // the socket beneath TLS and WebSocket
	gate.Route
	target  target
	reader  packet.Reader
	connack packet.Packet
}

// connect tries each address once, and returns the first connection that succeeds. If all fail, the error lists the cause for each
// address.
func (d *dialer) connect(ctx context.Context, here string) (*dialedConn, error) {
	secrets, err := d.readSecrets()
	if err != nil {
		return nil, err
	}
	targets, causes := d.resolve(ctx)
	returns := slices.Contains(targets, d.last) && !d.shunned
	began := time.Now()
	for i, t := range d.inOrder(targets, returns) {
		var l *dialedConn
		var err error
		// If no dial has succeeded so far, the network may have been down.
		// So if t is reachable now, first retry d.last, the peer that we were connected to before.
		// Only that peer can recognize the messages that we resend as duplicates.
		if returns && i > 0 && !d.lastHandshake.After(began) {
			if err = d.probe(ctx, t, secrets); err == nil {
				l, _ = d.open(ctx, d.last, secrets, here) // Ignore the error: causes already has one for d.last.
			}
		}
		if l == nil && err == nil {
			l, err = d.open(ctx, t, secrets, here)
		}
		if err == nil {
			d.noteFallback(l.target, causes)
			d.last = l.target
			d.shunned = false
			return l, nil
		}
		causes = append(causes, fmt.Sprintf("%v: %s", t, inWords(err)))
	}
	return nil, errors.New(strings.Join(slices.Compact(causes), "; "))
}

// inOrder returns the targets in the order in which to dial them.
// If returns is true, the list starts with d.last, the target of the previous connection.
// Otherwise it starts with the target after d.last.
// Targets that bypass a proxy move to the end, unless the list starts with d.last and that is one.
func (d *dialer) inOrder(targets []target, returns bool) []target {
	first := slices.Index(targets, d.last)
	if !returns {
		first++
	}
	var preferred, fallbacks []target
	for i, t := range slices.Concat(targets[first:], targets[:first]) {
		if t.fallback && (i > 0 || !returns) {
			fallbacks = append(fallbacks, t)
		} else {
			preferred = append(preferred, t)
		}
	}
	return append(preferred, fallbacks...)
}

// noteFallback warns when the bridge begins to connect without its proxy.
func (d *dialer) noteFallback(t target, causes []string) {
	if t.fallback && t != d.last && d.Log != nil {
		d.Log.Warn("bridge: it has connected without the proxy of HTTPS_PROXY: if that is intended, add the far end to NO_PROXY",
			"addr", t.Address.String(), "causes", strings.Join(causes, "; "))
	}
}

// resolve lists the targets of all addresses. If an address has a proxy, the proxy resolves its name, because a company's own DNS
// server often knows no public names.
func (d *dialer) resolve(ctx context.Context) (targets []target, causes []string) {
	for _, a := range d.addresses {
		p, err := proxyFor(a)
		switch {
		case err != nil:
			causes = append(causes, fmt.Sprintf("%v: %v", a, err))
		case p != proxy{}:
			targets = append(targets, target{Address: a, dialAt: p.hostPort, proxy: p})
		default:
			direct, err := d.lookUp(ctx, a)
			if err != nil {
				causes = append(causes, fmt.Sprintf("%v: the name cannot be resolved (%v)", a, err))
			}
			targets = append(targets, direct...)
			continue
		}
		// Also try a direct connection, because many proxies refuse port 8883.
		if a.Transport == transport.OverTLS {
			targets = append(targets, target{Address: a, dialAt: a.HostPort, fallback: true})
		}
	}
	return targets, causes
}

// lookUp returns a target for each IP address of a name.
func (d *dialer) lookUp(ctx context.Context, a transport.Address) (targets []target, err error) {
	host, port, _ := net.SplitHostPort(a.HostPort) // transport.ParseAddress has validated the address.
	ctx, cancel := context.WithTimeout(ctx, dialWithin)
	defer cancel()
	ips, err := lookup.Host(ctx, host, d.interfaces)
	for _, ip := range ips[:min(len(ips), maxTargets)] {
		targets = append(targets, target{Address: a, dialAt: net.JoinHostPort(ip.Unmap().String(), port)})
	}
	return targets, err
}

// socket opens a TCP connection or a proxy tunnel to the far end. It sends nothing to the far end.
func (d *dialer) socket(ctx context.Context, t target, s secrets) (*dialedConn, error) {
	dialing, cancel := context.WithTimeout(ctx, dialWithin)
	defer cancel()
	raw, err := d.dial(dialing, "tcp", t.dialAt)
	direct := t.proxy == proxy{}
	switch {
	case err != nil && direct:
		return nil, err
	case err != nil:
		return nil, proxyFailure(err)
	case direct:
		return &dialedConn{Conn: raw, raw: raw, target: t}, nil
	}
	tunnel, err := t.proxy.tunnel(ctx, raw, t.HostPort, s.ca)
	if err != nil {
		_ = raw.Close() // The tunnel's error is the one to report.
		return nil, err
	}
	return &dialedConn{Conn: tunnel, raw: raw, target: t}, nil
}

func (d *dialer) probe(ctx context.Context, t target, s secrets) error {
	l, err := d.socket(ctx, t, s)
	if err == nil {
		_ = l.raw.Close() // Nothing was written, so an error does not matter.
	}
	return err
}

// open connects to one target. The first CONNECT has user properties that identify this site to a hearsay peer.
// Azure Event Grid refuses those, so after a refusal that may be about them, open tries again without them.
// Every new connection starts with the properties again, because a hearsay peer may have replaced the broker by then.
func (d *dialer) open(ctx context.Context, t target, s secrets, here string) (*dialedConn, error) {
	l, err := d.handshake(ctx, t, s, here, gate.Introduction(here, d.aliases, d.lineage))
	if refusal, ok := errors.AsType[*connectRefusal](err); ok && refusal.mayBlameUserProperties() {
		return d.handshake(ctx, t, s, here, nil)
	}
	if errors.Is(err, errNoConnack) {
		return d.afterHangUp(ctx, t, s, here)
	}
	delete(d.speaks311, t.Address)
	return l, err
}

// handshake makes one connection, up to the far end's CONNACK.
func (d *dialer) handshake(ctx context.Context, t target, s secrets, here string, introduction packet.Properties) (*dialedConn, error) {
	return d.exchange(ctx, t, s, func(l *dialedConn) error { return d.greet(l, s.password, here, introduction) })
}

// exchange makes one connection, and calls greet to exchange its first packets.
func (d *dialer) exchange(ctx context.Context, t target, s secrets, greet func(*dialedConn) error) (*dialedConn, error) {
	wait.Sleep(ctx, time.Until(d.lastHandshake.Add(connectInterval)))
	l, err := d.socket(ctx, t, s)
	if err != nil {
		return nil, err
	}
	defer func() { d.lastHandshake = time.Now() }()
	ctx, cancel := context.WithTimeout(ctx, handshakeWithin)
	defer cancel()
	raw := l.raw
	keep := context.AfterFunc(ctx, func() { _ = raw.Close() })
	err = l.openTransport(ctx, s)
	if err == nil {
		err = greet(l)
	}
	if err == nil && keep() {
		return l, nil
	}
	_ = l.raw.Close() // The handshake's error is the one to report.
	if ctx.Err() != nil {
		return nil, os.ErrDeadlineExceeded
	}
	return nil, err
}

// openTransport starts TLS and WebSocket on the connection, if its address requires them.
func (l *dialedConn) openTransport(ctx context.Context, s secrets) error {
	if !l.target.Encrypted() {
		return nil
	}
	config := s.tls.Clone()
	config.ServerName, _, _ = net.SplitHostPort(l.target.HostPort)
	encrypted := tls.Client(l.Conn, config)
	l.Conn = encrypted
	err := encrypted.HandshakeContext(ctx)
	switch {
	case transport.IsHangUp(err):
		return errNoAnswer
	case refusesALPN(err):
		return alpnRefusal(config.NextProtos, l.target.Transport)
	case err != nil || l.target.Transport != transport.OverWSS:
		return err
	}
	return l.openWebSocket(ctx)
}

// connectRefusal is a CONNACK whose reason code is an error.
type connectRefusal struct {
	reason     packet.Reason
	properties packet.Properties
}

func (r *connectRefusal) Error() string {
	return "the far end refuses the connection: " + bridging.Explain(packet.Connack, r.reason, r.properties)
}

// mayBlameUserProperties reports whether the broker may have refused CONNECT because of its user properties.
// If so, the bridge retries without them.
//
// It must return false for every refusal by a hearsay peer.
// Without the properties, that peer would treat the bridge as an ordinary client, and would not filter out duplicates and loops.
func (r *connectRefusal) mayBlameUserProperties() bool {
	switch r.reason {
	case packet.Unspecified, packet.Malformed, packet.ProtocolError, packet.Unacceptable:
		words, _ := r.properties.Find(packet.ReasonString)
		return !strings.HasPrefix(words.Text, gate.OwnSiteRefusal)
	}
	return false
}

// greet sends CONNECT, and reads CONNACK.
func (d *dialer) greet(l *dialedConn, password, here string, introduction packet.Properties) error {
	connect := packet.Packet{Type: packet.Connect, Login: &packet.Login{
		Version: packet.V5, ClientID: d.ID, KeepAlive: uint16(bridgeKeepAlive / time.Second),
		HasUser: d.User != "", User: d.User, HasPassword: password != "", Password: password,
	}, Properties: packet.Properties{
		// Ask for the largest window. Mosquitto drops the retained messages that fit neither in the window nor in its queue.
		{ID: packet.ReceiveMaximum, Number: math.MaxUint16},
		{ID: packet.MaximumPacketSize, Number: uint32(d.maxPacket)},
	}}
	var clock *gate.Clock
	if introduction != nil {
		clock = gate.NewClock(d.now)
	}
	connect.Properties = clock.AppendReading(append(connect.Properties, introduction...))
	if len(d.in) > 0 {
		connect.Properties = append(connect.Properties, packet.Property{ID: packet.SessionExpiry, Number: transport.MaxExpiry})
	} else {
		connect.Login.Clean = true
	}
	_, _ = l.Write(packet.Append(nil, &connect, packet.V5)) // If the write fails, the read fails too, or returns the far end's reason.
	l.reader = packet.Reader{From: l.Conn, Version: packet.V5, Limit: d.maxPacket}
	p := &l.connack
	err := l.reader.Read(p)
	_, unreadable := errors.AsType[*packet.Error](err)
	switch {
	case unreadable && p.Type == packet.Connack:
		return errors.New("the far end does not speak MQTT 5: " + bridging.NeedsMQTT5)
	case unreadable || err == nil && p.Type != packet.Connack:
		return errors.New("the far end does not answer in MQTT: check the port, and whether it needs tls://, wss:// or ALPN (--bridge-alpn)")
	case transport.IsHangUp(err) || websocket.CloseStatus(err) >= 0:
		return errNoConnack
	case err != nil:
		return err
	case p.Reason.Failed():
		return &connectRefusal{p.Reason, p.Properties}
	case p.Properties.Number(packet.MaximumQoS, 1) == 0:
		return errors.New("the far end acknowledges no messages, so they could be lost: let it offer QoS 1")
	}
	l.Route = gate.Route{Here: here, Far: convert.UserText(p.Properties, convert.SiteProperty)}
	if l.Far != "" && clock.Take(p) {
		l.Clock = clock
	}
	return nil
}
