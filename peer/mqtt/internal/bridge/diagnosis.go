package bridge

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"

	"hearsay/internal/core/mqtt/bridging"
	"hearsay/internal/core/mqtt/packet"
	"hearsay/peer/mqtt/internal/transport"
)

// This file finds out why a bridge cannot connect, and says so in the operator's terms.

var (
	errNoAnswer = errors.New("the far end hangs up without an answer: check the port, and whether it needs tls:// or wss://, " +
		"a client certificate (--bridge-cert), or ALPN (--bridge-alpn)")
	// errNoConnack is errNoAnswer at the point where CONNECT has been sent.
	errNoConnack = fmt.Errorf("%w", errNoAnswer)
	errOnly311   = errors.New("the far end answers MQTT 3.1.1, but hangs up on MQTT 5: " + bridging.NeedsMQTT5 +
		"; if it does support MQTT 5, its log says why it rejects this client")
)

// afterHangUp continues when the far end has hung up on CONNECT. Some brokers do that if they lack
// MQTT 5, but so does a broker that is restarting. So afterHangUp blames the version only if the
// far end answers MQTT 3.1.1, and then hangs up on MQTT 5 again.
func (d *dialer) afterHangUp(ctx context.Context, t target, s secrets, here string) (*dialedConn, error) {
	if d.speaks311[t.Address] {
		return nil, errOnly311
	}
	probe, err := d.exchange(ctx, t, s, greet311)
	if err != nil {
		return nil, errNoAnswer
	}
	_ = probe.raw.Close() // The answer has arrived, so an error does not matter.
	if d.speaks311 == nil {
		d.speaks311 = map[transport.Address]bool{}
	}
	d.speaks311[t.Address] = true
	return d.open(ctx, t, s, here)
}

// greet311 returns nil if the far end answers a CONNECT of MQTT 3.1.1. That CONNECT asks for a
// persistent session without a client ID, which a broker must refuse (section 3.1.3.1). So it
// needs no password, and cannot disturb any session.
func greet311(l *dialedConn) error {
	connect := packet.Packet{Type: packet.Connect, Login: &packet.Login{Version: packet.V311}}
	_, _ = l.Write(packet.Append(nil, &connect, packet.V311)) // If the write fails, the read fails too.
	var answer packet.Packet
	reader := packet.Reader{From: l.Conn, Version: packet.V311, Limit: transport.MaxConnect}
	if err := reader.Read(&answer); err != nil {
		return err
	}
	if answer.Type != packet.Connack {
		return errNoAnswer
	}
	return nil
}

// noApplicationProtocol is the TLS alert for a wrong ALPN name (RFC 7301, section 3.2).
// crypto/tls does not export the type of a received alert, so callers must compare the error text.
const noApplicationProtocol = tls.AlertError(120)

func refusesALPN(err error) bool {
	op, _ := errors.AsType[*net.OpError](err)
	return op != nil && op.Op == "remote error" && op.Err.Error() == noApplicationProtocol.Error()
}

// alpnRefusal explains a TLS handshake that has failed over the protocol names that the bridge offered.
func alpnRefusal(offered []string, scheme string) error {
	switch {
	case len(offered) == 0:
		return errors.New("the far end wants a protocol name in the TLS handshake: set --bridge-alpn as its manual says")
	case scheme == transport.OverWSS:
		return fmt.Errorf("the far end refuses the protocol name %q: remove --bridge-alpn, which wss:// seldom needs", offered[0])
	}
	return fmt.Errorf("the far end refuses the protocol name %q: remove --bridge-alpn or correct it, and check whether the port needs wss://", offered[0])
}

// inWords turns a network error into an explanation for the bridge's operator.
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
		return "the far end does not answer: check the network, and its firewall"
	case errors.Is(err, io.EOF):
		return "the far end has hung up"
	case op != nil && op.Op == "dial":
		return op.Err.Error() + ": check the host and the port in --bridge, and that a broker listens there"
	case op != nil:
		return op.Err.Error()
	}
	return err.Error()
}
