package mqtt

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/internal/core/wire"
	"hearsay/peer/mqtt/internal/wait"
	"hearsay/peer/node"
)

// lan is peers with MQTT servers, in memory and in virtual time.
type lan struct {
	t     *testing.T
	peers []*peer

	mu     sync.Mutex
	healed chan struct{} // is closed and replaced when the partition changes
	cutOff map[*peer]bool
	logged strings.Builder

	carried atomic.Int64 // the bytes on all links
	delay   atomic.Int64 // how many nanoseconds each write on a link takes
}

// peer is one machine, and the Network of its node.
type peer struct {
	*node.Node
	lan    *lan
	server *Server
	addr   netip.AddrPort
	calls  chan net.Conn
	closed chan struct{}
	links  []net.Conn // under lan.mu
	dead   bool       // likewise
}

func withLAN(t *testing.T, peers int, test func(l *lan)) {
	synctest.Test(t, func(t *testing.T) {
		l := &lan{t: t, healed: make(chan struct{}), cutOff: map[*peer]bool{}}
		t.Cleanup(func() { time.Sleep(time.Minute) }) // for the links to end
		for range peers {
			l.add(node.Config{}, Config{})
		}
		time.Sleep(10 * time.Second)
		test(l)
	})
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// maxPeers is how many addresses each peer tries.
const maxPeers = 8

func addrOf(i int) netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 0, 0, byte(i + 1)}), wire.MinPort)
}

func (l *lan) add(nodeConfig node.Config, cfg Config) *peer {
	l.t.Helper()
	p := &peer{lan: l, addr: addrOf(len(l.peers)), calls: make(chan net.Conn, 64), closed: make(chan struct{})}
	nodeConfig.Name = cmp.Or(nodeConfig.Name, fmt.Sprint("peer-", len(l.peers)))
	nodeConfig.Network = p
	nodeConfig.NoMulticast = true
	nodeConfig.Join = []string{"all"}
	nodeConfig.Log = slog.New(slog.DiscardHandler)
	l.mu.Lock()
	l.peers = append(l.peers, p)
	l.mu.Unlock()
	var err error
	p.Node, err = node.Start(nodeConfig)
	must(l.t, err)
	cfg.Log = slog.New(slog.NewTextHandler(l, nil))
	p.server, err = start(p.Node, cfg, nil)
	must(l.t, err)
	l.t.Cleanup(p.stop)
	return p
}

func (l *lan) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.logged.Write(line)
}

func (l *lan) lines(text string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Count(l.logged.String(), text)
}

// cut puts these peers on one side of a partition. Without any, it heals.
func (l *lan) cut(side ...*peer) {
	l.mu.Lock()
	defer l.mu.Unlock()
	clear(l.cutOff)
	for _, p := range side {
		l.cutOff[p] = true
	}
	close(l.healed)
	l.healed = make(chan struct{})
}

// await waits until a reaches b, or done is closed.
func (l *lan) await(a, b *peer, done <-chan struct{}) bool {
	for {
		l.mu.Lock()
		reaches := l.cutOff[a] == l.cutOff[b]
		healed := l.healed
		l.mu.Unlock()
		if reaches {
			return true
		}
		select {
		case <-healed:
		case <-done:
			return false
		}
	}
}

func (p *peer) stop() {
	p.server.Close()
	_ = p.Close() // a peer that is alone says so
}

// kill ends a peer without a word to the others.
func (p *peer) kill() {
	p.lan.mu.Lock()
	p.dead = true
	links := p.links
	p.lan.mu.Unlock()
	for _, conn := range links {
		_ = conn.Close()
	}
	p.stop()
}

func (p *peer) status() node.Status {
	p.lan.t.Helper()
	status, err := p.Status(context.Background())
	must(p.lan.t, err)
	return status
}

func (p *peer) send(post node.Post) {
	p.lan.t.Helper()
	_, err := p.Send(context.Background(), post)
	must(p.lan.t, err)
}

func (p *peer) Listen(string) (net.Listener, error)           { return listener{p}, nil }
func (p *peer) Multicast(node.Config) (node.Multicast, error) { return nil, nil }

func (p *peer) Resolve(context.Context, []string) (all []netip.AddrPort, _ error) {
	for i := range maxPeers {
		all = append(all, addrOf(i))
	}
	return all, nil
}

func (p *peer) Dial(ctx context.Context, to netip.AddrPort) (net.Conn, error) {
	l := p.lan
	refused := &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
	wait.Sleep(ctx, time.Millisecond)
	l.mu.Lock()
	peers := l.peers
	l.mu.Unlock()
	i := int(to.Addr().As4()[3]) - 1
	if i >= len(peers) || !l.await(p, peers[i], ctx.Done()) {
		return nil, refused
	}
	far := peers[i]
	l.mu.Lock()
	defer l.mu.Unlock()
	if p.dead || far.dead || len(far.calls) == cap(far.calls) {
		return nil, refused
	}
	select {
	case <-far.closed:
		return nil, refused
	default:
	}
	ours, near := net.Pipe()
	theirs, distant := net.Pipe()
	go l.carry(near, distant, p, far)
	go l.carry(distant, near, far, p)
	p.links = append(p.links, near, distant)
	far.links = append(far.links, near, distant)
	far.calls <- link{theirs, to, netip.AddrPortFrom(p.addr.Addr(), 60000)}
	return link{ours, p.addr, to}, nil
}

// carry is one direction of a link, which stands still in a partition.
func (l *lan) carry(from, to net.Conn, a, b *peer) {
	defer func() { _ = to.Close() }()
	buffer := make([]byte, 64<<10)
	for {
		n, err := from.Read(buffer)
		time.Sleep(100 * time.Microsecond)
		if !l.await(a, b, l.t.Context().Done()) || err != nil {
			return
		}
		l.carried.Add(int64(n))
		time.Sleep(time.Duration(l.delay.Load()))
		if _, err := to.Write(buffer[:n]); err != nil {
			_, _ = io.Copy(io.Discard, from)
			return
		}
	}
}

type link struct {
	net.Conn
	local, remote netip.AddrPort
}

func (k link) LocalAddr() net.Addr  { return net.TCPAddrFromAddrPort(k.local) }
func (k link) RemoteAddr() net.Addr { return net.TCPAddrFromAddrPort(k.remote) }

type listener struct{ *peer }

func (l listener) Addr() net.Addr { return net.TCPAddrFromAddrPort(l.addr) }

func (l listener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.calls:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l listener) Close() error {
	l.lan.mu.Lock()
	defer l.lan.mu.Unlock()
	close(l.closed)
	for {
		select {
		case conn := <-l.calls:
			_ = conn.Close()
		default:
			return nil
		}
	}
}
