package node_test

import (
	"context"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"hearsay/internal/core/wire"
	"hearsay/internal/discovery"
	"hearsay/internal/nightly"
	"hearsay/peer/keys"
	"hearsay/peer/node"
	"hearsay/peer/node/nodetest"
)

// attack is what hostile peers do to a node. While it goes on, an honest peer talks to another and to the victim.
type attack struct {
	name  string
	keyed bool
	do    func(t *testing.T, v *victim)
	// count is the victim's counter for it, which must rise. It is nil where the victim does as it is asked.
	count func(s node.Status) uint64
}

// victim is the node under attack, with two honest neighbors.
type victim struct {
	*node.Node
	speaker, listener *node.Node
	origin            wire.Origin // of what the speaker says
	file              string      // the key file of a keyed mesh
	key               keys.Key    // of a keyed mesh
	ears              *ears
	keeps             uint64 // bytes that the attack adds to the mesh for as long as messages are kept

	untimed atomic.Bool // honest messages must still arrive, but their delays no longer count

	mu    sync.Mutex
	conns []net.Conn // the attacker's
}

// unnoticed is what an attack may cost beside twice the usual: the attacker is in the same process as its victim.
const unnoticed = 50 * time.Millisecond

// judgesDelays reports whether an attack may fail for the delay that it causes. A delay in real time also depends on the
// machine, so only the nightly tier judges it, in a stage that runs no other test.
func judgesDelays() bool { return nightly.On() && !raced }

// run fails unless the victim lives, every honest message arrives in time, the attack is counted, and what it took of the
// victim is soon free again. In time means that 99 of 100 take at most twice as long as in another mesh of this process, which
// nobody attacks; and the attack must not slow down both.
func (a attack) run(t *testing.T) { a.runOn(t, newVictim(t, a.keyed, nil)) }

func (a attack) runOn(t *testing.T, v *victim) {
	bystander := newVictim(t, v.file != "", nil)
	before, counted := used(), uint64(0)
	if a.count != nil {
		counted = a.count(status(t, v.Node))
	}
	talk, calm, began, idle := v.talk(t), bystander.talk(t), time.Now(), waited()
	func() {
		defer v.hangup()
		a.do(t, v)
		if a.count != nil {
			waitFor(t, "the attack is counted", func() bool { return a.count(status(t, v.Node)) > counted })
		}
	}()
	took, usual := talk.end(t), calm.end(t)
	idle, lasted := waited()-idle, time.Since(began)
	t.Logf("99 of 100 messages took up to %v, and in the mesh beside it %v; in %v this process waited %v for processors", took, usual, lasted, idle)
	crowded := max(0, idle-lasted) // only other programs can make it wait for so long
	if judgesDelays() && (took > 2*usual+unnoticed+crowded || took > 2*unnoticed+idle) {
		t.Error("honest peers notice the attack")
	}
	before.bytes += v.keeps
	before.again(t)
}

func newVictim(t *testing.T, keyed bool, tel node.Telemetry) *victim {
	t.Helper()
	v := &victim{ears: &ears{Network: node.SystemNetwork(), in: make(chan discovery.Datagram)}}
	if keyed {
		v.useKey(t, keys.Generate())
	}
	// Of its incoming links a node gives one in six to peers that it cannot dial.
	v.Node = v.start(t, node.Config{Name: "victim", Serve: 18, Network: v.ears, Telemetry: tel})
	v.speaker, v.listener = v.newcomer(t, "speaker"), v.newcomer(t, "listener")
	// Until then whoever has the lowest ID is taken for the way to the root.
	waitFor(t, "they agree on a root", func() bool {
		root := min(v.ID(), v.speaker.ID(), v.listener.ID())
		for _, n := range []*node.Node{v.Node, v.speaker, v.listener} {
			if status(t, n).Root != string(root) {
				return false
			}
		}
		return true
	})
	return v
}

// useKey gives the victim's mesh this key alone.
func (v *victim) useKey(t *testing.T, text string) {
	t.Helper()
	if v.file == "" {
		v.file = filepath.Join(t.TempDir(), "mesh.key")
	}
	if err := os.WriteFile(v.file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	v.key = parseKey(t, text)
}

func parseKey(t *testing.T, text string) keys.Key {
	t.Helper()
	k, err := keys.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return k
}

// start starts a node of the victim's mesh.
func (v *victim) start(t *testing.T, cfg node.Config) *node.Node {
	t.Helper()
	if v.file != "" {
		ring, err := keys.Open(v.file)
		if err != nil {
			t.Fatal(err)
		}
		cfg.Keys = ring
	}
	cfg.Listen = nodetest.Addr(t)
	n, err := node.Start(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { n.Close() })
	return n
}

// newcomer starts an honest peer that knows the victim alone, and waits until they are linked.
func (v *victim) newcomer(t *testing.T, name string) *node.Node {
	t.Helper()
	n := v.start(t, node.Config{Name: name, NoMulticast: true, Join: []string{v.Addr().String()}})
	waitFor(t, name+" is linked with the victim", func() bool {
		for _, l := range status(t, n).Links {
			if l.ID == string(v.ID()) {
				return true
			}
		}
		return false
	})
	return n
}

// dial opens a connection to the victim, from another address than those of honest peers.
func (v *victim) dial(t *testing.T) net.Conn {
	t.Helper()
	d := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 2)}, Timeout: 10 * time.Second}
	c, err := d.Dial("tcp", v.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	v.conns = append(v.conns, c)
	return c
}

// hangup closes the attacker's connections.
func (v *victim) hangup() {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, c := range v.conns {
		c.Close()
	}
	v.conns = nil
}

// closed counts connections that a node closed or refused for a reason.
func closed(reason wire.Reason) func(s node.Status) uint64 {
	return func(s node.Status) uint64 { return s.Faults.Closed[reason] + s.Faults.Refused[reason] }
}

// limit counts how often a limit was reached.
func limit(name string) func(s node.Status) uint64 {
	return func(s node.Status) uint64 { return s.Faults.Limits[name] }
}

// usage is what this process uses.
type usage struct {
	bytes             uint64
	goroutines, files int
}

// again waits until this process uses hardly more than before.
func (before usage) again(t *testing.T) {
	t.Helper()
	var after usage
	defer func() { t.Logf("this process uses %+v, and should use about %+v", after, before) }()
	waitFor(t, "memory, goroutines and descriptors are free again", func() bool {
		after = used()
		return after.bytes < before.bytes+20<<20 && after.goroutines < before.goroutines+20 && after.files < before.files+10
	})
}

func used() usage {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	files, _ := os.ReadDir("/proc/self/fd") // of Linux; elsewhere there are none
	return usage{m.HeapAlloc, runtime.NumGoroutine(), len(files)}
}

// ears is the network of a node whose multicast is the test's. It notes whom the node dials and answers.
type ears struct {
	node.Network
	in chan discovery.Datagram

	mu   sync.Mutex
	told []netip.AddrPort
}

func (e *ears) Multicast(node.Config) (node.Multicast, error) { return e, nil }
func (e *ears) Send([]byte) error                             { return nil }
func (e *ears) Receive() <-chan discovery.Datagram            { return e.in }
func (e *ears) Changes() <-chan struct{}                      { return nil }
func (e *ears) Close() error                                  { close(e.in); return nil }

func (e *ears) SendTo(_ []byte, to netip.AddrPort) error {
	e.note(to)
	return nil
}

func (e *ears) Dial(ctx context.Context, to netip.AddrPort) (net.Conn, error) {
	e.note(to)
	return e.Network.Dial(ctx, to)
}

func (e *ears) note(to netip.AddrPort) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.told = append(e.told, to)
}

// talksTo counts how often the node has dialled or answered the address.
func (e *ears) talksTo(a netip.Addr) (n int) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, to := range e.told {
		if to.Addr() == a {
			n++
		}
	}
	return n
}
