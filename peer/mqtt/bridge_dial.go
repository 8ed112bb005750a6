package mqtt

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"os"
	"slices"
	"strings"
	"time"

	"hearsay/peer/mqtt/internal/bridging"
	"hearsay/peer/mqtt/internal/packet"
)

const (
	// dialWithin bounds the lookup of a name, and a TCP handshake. Then the next address is tried.
	dialWithin = 5 * time.Second
	// maxTargets bounds the IP addresses that are tried for one name.
	maxTargets = 8
	// bridgeKeepAlive is a bridge's, unless the far end sets another. It sends PINGREQ twice in that time.
	bridgeKeepAlive = 20 * time.Second
	// handshakeWithin bounds the time from the TCP handshake to CONNACK. A peer may wait connectWithin for its turn to check the
	// password. With the 25 seconds in which silence is noticed, the bridge leaves a hung peer within 45 seconds.
	handshakeWithin = connectWithin + 5*time.Second
	// connectInterval is the least time between two handshakes. AWS IoT Core allows a client one CONNECT a second.
	connectInterval = time.Second
)

// target is one IP address of the far end.
type target struct {
	address
	ipPort string
}

func (a address) String() string { return a.transport + "://" + a.hostPort }

// dialer finds a far end that takes the bridge.
type dialer struct {
	*bridgeSettings
	maxPacket int
	dial      func(ctx context.Context, network, addr string) (net.Conn, error)

	aliases []string // the further names of this site

	last    target // of the last connection; zero before the first
	shunned bool   // that one has sent the bridge away, so the others come first

	lastHandshake time.Time // when the last handshake ended, whether or not it succeeded
}

// dialed is a connection that the far end has accepted.
type dialed struct {
	net.Conn
	raw net.Conn // beneath TLS
	route
	target  target
	reader  packet.Reader
	connack packet.Packet
}

// connect tries each address once. The error has the cause for each.
func (d *dialer) connect(ctx context.Context, here string) (*dialed, error) {
	secrets, err := d.readSecrets()
	if err != nil {
		return nil, err
	}
	targets, causes := d.resolve(ctx)
	last := slices.Index(targets, d.last)
	returns := last >= 0 && !d.shunned
	first := last + 1
	if returns {
		first = last
	}
	began := time.Now()
	for i := range targets {
		t := targets[(first+i)%len(targets)]
		var l *dialed
		var err error
		// If no TCP connection has succeeded yet, the line may have come back just now, and only the last peer knows the keys.
		if returns && i > 0 && !d.lastHandshake.After(began) {
			if err = d.probe(ctx, t); err == nil {
				l, _ = d.open(ctx, d.last, secrets, here) // its cause is listed already
			}
		}
		if l == nil && err == nil {
			l, err = d.open(ctx, t, secrets, here)
		}
		if err == nil {
			d.last = l.target
			d.shunned = false
			return l, nil
		}
		causes = append(causes, fmt.Sprintf("%v: %s", t.address, inWords(err)))
	}
	return nil, errors.New(strings.Join(slices.Compact(causes), "; "))
}

func (d *dialer) resolve(ctx context.Context) (targets []target, causes []string) {
	for _, a := range d.addresses {
		host, port, _ := net.SplitHostPort(a.hostPort) // it was checked
		lookup, cancel := context.WithTimeout(ctx, dialWithin)
		ips, err := net.DefaultResolver.LookupHost(lookup, host)
		cancel()
		if err != nil {
			causes = append(causes, fmt.Sprintf("%v: the name cannot be resolved (%v)", a, err))
		}
		for _, ip := range ips[:min(len(ips), maxTargets)] {
			targets = append(targets, target{a, net.JoinHostPort(ip, port)})
		}
	}
	return targets, causes
}

func (d *dialer) socket(ctx context.Context, t target) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, dialWithin)
	defer cancel()
	return d.dial(ctx, "tcp", t.ipPort)
}

func (d *dialer) probe(ctx context.Context, t target) error {
	conn, err := d.socket(ctx, t)
	if err == nil {
		_ = conn.Close() // nothing was written
	}
	return err
}

func (d *dialer) open(ctx context.Context, t target, s secrets, here string) (*dialed, error) {
	sleep(ctx, time.Until(d.lastHandshake.Add(connectInterval)))
	raw, err := d.socket(ctx, t)
	if err != nil {
		return nil, err
	}
	defer func() { d.lastHandshake = time.Now() }()
	ctx, cancel := context.WithTimeout(ctx, handshakeWithin)
	defer cancel()
	keep := context.AfterFunc(ctx, func() { _ = raw.Close() })
	l := &dialed{Conn: raw, raw: raw, target: t}
	if t.encrypted() {
		config := s.tls.Clone()
		config.ServerName, _, _ = net.SplitHostPort(t.hostPort)
		l.Conn = tls.Client(raw, config)
	}
	err = d.greet(l, s.password, here)
	switch {
	case err == nil && keep():
		return l, nil
	case ctx.Err() != nil:
		return nil, os.ErrDeadlineExceeded
	}
	return nil, err
}

// greet sends CONNECT, and reads the answer.
func (d *dialer) greet(l *dialed, password, here string) error {
	connect := packet.Packet{Type: packet.Connect, Login: &packet.Login{
		Version: packet.V5, ClientID: d.ID, KeepAlive: uint16(bridgeKeepAlive / time.Second),
		HasUser: d.User != "", User: d.User, HasPassword: password != "", Password: password,
	}, Properties: packet.Properties{
		// Mosquitto drops the retained messages that fit neither this window nor its queue.
		{ID: packet.ReceiveMaximum, Number: math.MaxUint16},
		{ID: packet.MaximumPacketSize, Number: uint32(d.maxPacket)},
		userProperty(siteProperty, here),
	}}
	for _, name := range d.aliases[:min(len(d.aliases), maxAliases)] {
		connect.Properties = append(connect.Properties, userProperty(siteProperty, name))
	}
	if len(d.in) > 0 {
		connect.Properties = append(connect.Properties, packet.Property{ID: packet.SessionExpiry, Number: maxExpiry})
	} else {
		connect.Login.Clean = true
	}
	_, _ = l.Write(packet.Append(nil, &connect, packet.V5)) // the read fails too, and may bring the far end's reason
	l.reader = packet.Reader{From: l.Conn, Version: packet.V5, Limit: d.maxPacket}
	p := &l.connack
	err := l.reader.Read(p)
	_, unreadable := errors.AsType[*packet.Error](err)
	switch {
	case unreadable && p.Type == packet.Connack:
		return errors.New("the far end does not speak MQTT 5")
	case unreadable || err == nil && p.Type != packet.Connack:
		return errors.New("the far end does not answer in MQTT: check the port, and whether it needs tls://")
	case isHangUp(err):
		return errors.New("the far end hangs up without an answer: check the port, and whether it needs tls:// or a client certificate (--bridge-cert)")
	case err != nil:
		return err
	case p.Reason.Failed():
		return fmt.Errorf("the far end refuses the connection: %s", bridging.Explain(p.Type, p.Reason, p.Properties))
	case p.Properties.Number(packet.MaximumQoS, 1) == 0:
		return errors.New("the far end acknowledges no messages, so they could be lost: let it offer QoS 1")
	}
	l.route = route{here, userText(p.Properties, siteProperty)}
	return nil
}

// inWords says what an error of the network means for a bridge.
func inWords(err error) string {
	op, _ := errors.AsType[*net.OpError](err)
	timeout, _ := errors.AsType[net.Error](err)
	_, unknown := errors.AsType[x509.UnknownAuthorityError](err)
	_, misnamed := errors.AsType[x509.HostnameError](err)
	_, invalid := errors.AsType[*tls.CertificateVerificationError](err)
	_, plain := errors.AsType[tls.RecordHeaderError](err)
	switch {
	case unknown:
		return "the far end's certificate is signed by an authority that is not trusted: name that with --bridge-ca"
	case misnamed:
		return fmt.Sprintf("the far end's certificate is for another name (%v): dial it by that name", err)
	case invalid:
		return fmt.Sprintf("the far end's certificate is not valid (%v): renew it, or correct this machine's clock", err)
	case plain:
		return "the far end does not speak TLS at this port"
	case op != nil && op.Op == "remote error":
		return fmt.Sprintf("the far end refuses the handshake (%v): it may want a client certificate, or another one (--bridge-cert)", op.Err)
	case timeout != nil && timeout.Timeout():
		return "the far end does not answer: check the line, and its firewall"
	case errors.Is(err, io.EOF):
		return "the far end has hung up"
	case op != nil:
		return op.Err.Error()
	}
	return err.Error()
}
