package mqtt

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"hearsay/peer/internal/sys/tcp"
	"hearsay/peer/mqtt/internal/refusal"
	"hearsay/peer/mqtt/internal/transport"
	"hearsay/peer/mqtt/internal/wait"
)

const (
	// maxPendingLogins limits the connections that have not logged in. At the limit the oldest one is closed, so that idle connections
	// cannot lock other clients out.
	maxPendingLogins = maxClients
	// acceptRetry is the delay after Accept has failed, for example for lack of file descriptors.
	acceptRetry = 100 * time.Millisecond
)

// socket is a client's network connection.
type socket struct {
	net.Conn
	raw       net.Conn // the socket beneath TLS and WebSocket; closing it never blocks
	transport string

	needsPassword bool // The client used a host name that is not in --allow-host, so it must log in.

	// acceptedAt orders the connections of one client. Their goroutines may start in another order.
	acceptedAt time.Time

	// queuedSince is the earliest time at which the kernel may have accepted a plain TCP connection. It is zero with TLS or WebSocket,
	// where a client cannot send CONNECT before the server has answered the handshake.
	queuedSince time.Time
}

func (s *Server) listen(addresses []transport.Address) error {
	for _, a := range addresses {
		l, err := net.Listen("tcp", a.HostPort)
		if err != nil {
			return fieldError("Listen", fmt.Errorf("%w; stop the broker that has this port, or choose another address", err))
		}
		s.listeners = append(s.listeners, l)
		s.urls = append(s.urls, a.Transport+"://"+l.Addr().String())
	}
	return nil
}

// acceptOn begins to serve a listener.
func (s *Server) acceptOn(l net.Listener, a transport.Address) {
	url := a.Transport + "://" + l.Addr().String()
	s.log.Info("MQTT", "addr", url)
	switch {
	case a.Loopback:
	case s.cfg.Anonymous && s.cfg.ACL == "":
		s.log.Warn("MQTT is open: anyone who can reach it can read and send all messages (--mqtt-passwords or --mqtt-acl closes it, together with --key-file)", "addr", url)
	case !a.Encrypted() && s.gate.Node.Keys() != nil:
		s.log.Warn("MQTT is not encrypted, so the network can read passwords and messages of this keyed mesh: use tls:// or wss://", "addr", url)
	}
	l = s.withinPerimeter(l)
	if a.Encrypted() {
		certificate := func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return s.files.certificate.Load(), nil }
		l = tls.NewListener(l, &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: certificate})
	}
	if a.Transport == transport.OverWS || a.Transport == transport.OverWSS {
		s.wg.Go(func() { s.serveWebSockets(l, a) })
		return
	}
	s.wg.Go(func() { s.accept(l, a.Transport) })
}

func (s *Server) accept(l net.Listener, over string) {
	for {
		conn, err := l.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			s.refused(refusal.New(refusal.CauseBusy, 0, "no connection can be accepted: %v; raise the limit of open files", err))
			wait.Sleep(s.ctx, acceptRetry)
			continue
		}
		k := socket{Conn: conn, raw: rawOf(conn), transport: over, acceptedAt: time.Now()}
		if over == transport.OverTCP {
			k.queuedSince = s.pauseDetector.beat()
		}
		s.addPendingLogin(k.raw)
		s.wg.Go(func() { s.serve(k) })
	}
}

func rawOf(conn net.Conn) net.Conn {
	if encrypted, ok := conn.(*tls.Conn); ok {
		return encrypted.NetConn()
	}
	return conn
}

// handshake completes the TLS handshake, if the socket uses TLS. Doing this before the first read lets the server report a TLS error
// as such, and not as a client that disconnected.
func (k socket) handshake(ctx context.Context, by time.Time) error {
	encrypted, ok := k.Conn.(*tls.Conn)
	if !ok {
		return nil
	}
	ctx, cancel := context.WithDeadline(ctx, by)
	defer cancel()
	err := encrypted.HandshakeContext(ctx)
	if err == nil || transport.IsHangUp(err) {
		return err
	}
	return refusal.New(refusal.CauseTLS, 0, "%v; the client must speak TLS 1.2 or later, and trust the certificate", err)
}

// pendingLogins lists the connections that have not logged in, oldest first.
type pendingLogins struct {
	mu    sync.Mutex
	conns []net.Conn
}

func (s *Server) addPendingLogin(raw net.Conn) {
	s.mu.Lock()
	clients := len(s.clients)
	s.mu.Unlock()
	g := &s.pendingLogins
	g.mu.Lock()
	defer g.mu.Unlock()
	tcp.ShareSendMemory(raw, clients+len(g.conns)+1)
	if len(g.conns) >= maxPendingLogins {
		s.refused(refusal.New(refusal.CauseBusy, 0, "%d connections have not logged in, so the oldest is closed", maxPendingLogins), "addr", g.conns[0].RemoteAddr().String())
		_ = g.conns[0].Close() // Closing the socket also ends its goroutine.
		g.conns = slices.Delete(g.conns, 0, 1)
	}
	g.conns = append(g.conns, raw)
}

func (g *pendingLogins) remove(raw net.Conn) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if i := slices.Index(g.conns, raw); i >= 0 {
		g.conns = slices.Delete(g.conns, i, i+1)
	}
}
