package cli_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"hearsay/peer/api"
	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/mqtt"
	"hearsay/peer/node"
)

// BenchmarkTraffic times each kind of traffic through each interface, at a small size and at ten
// times that. It reports the processor time of the peer and its clients for one item. The time of
// the commands includes their start. A cost that grows with the size shows a path that is not linear.
func BenchmarkTraffic(b *testing.B) {
	kinds := []struct {
		name  string
		small int
		run   func(*round)
	}{
		{"events", 2000, func(r *round) { r.relay(live, batch{}) }},
		{"single-events", 30, func(r *round) { r.relay(live, batch{single: true}) }},
		{"transient", 2000, func(r *round) { r.relay(live, batch{transient: true}) }},
		{"values-written", 2000, (*round).writeValues},
		{"values-listed", 2000, func(r *round) { r.readStored(values, batch{keep: true}) }},
		{"history", 2000, func(r *round) { r.readStored(history, batch{}) }},
		{"requests", 30, (*round).ask},
		{"jobs", 2000, func(r *round) { r.relay(jobs, batch{}) }},
	}
	program := filepath.Join(b.TempDir(), "peer")
	if output, err := exec.CommandContext(b.Context(), "go", "build", "-o", program, "hearsay/peer").CombinedOutput(); err != nil {
		b.Fatalf("%v: %s", err, output)
	}
	for _, kind := range kinds {
		for _, through := range interfaces {
			for _, size := range []int{kind.small, 10 * kind.small} {
				b.Run(fmt.Sprint(kind.name, "/", through.name, "/", size), func(b *testing.B) {
					var used time.Duration
					for b.Loop() {
						used += runRound(b, program, through.connect, size, kind.run)
					}
					b.ReportMetric(0, "ns/op") // The wall time is mostly that of the peer's start.
					b.ReportMetric(used.Seconds()*1e6/float64(b.N*size), "cpu-µs/item")
				})
			}
		}
	}
}

// round passes a number of items through one interface of a new peer.
type round struct {
	b      *testing.B
	ctx    context.Context
	peer   embedded
	client client
	texts  [][]byte // Each item's text begins with its index.

	probed  chan struct{} // has a value once the reader has received a probe
	arrived []bool
	missing int
	finish  context.CancelCauseFunc // ends the reader
	used    time.Duration
}

const (
	itemBytes   = 100
	indexDigits = 8
	probe       = "probe"
	// roundWithin allows for hundreds of commands on a busy machine.
	roundWithin = 5 * time.Minute
)

var errComplete = errors.New("all items have arrived")

// runRound starts a lone peer with a data folder, and returns the processor time that run has measured.
func runRound(b *testing.B, program string, connect func(addresses) client, size int, run func(*round)) time.Duration {
	quiet := slog.New(slog.DiscardHandler)
	n, err := node.Start(node.Config{
		Listen: "127.0.0.1:0", NoMulticast: true, Data: b.TempDir(), RetainBytes: 256 << 20, TransientTopics: []string{transientTopic}, Log: quiet,
	})
	clitest.Must(b, err)
	defer func() { _ = n.Close() }() // A lone peer always reports that no neighbor has its messages.
	listener, err := api.Listen("127.0.0.1:0")
	clitest.Must(b, err)
	defer api.Serve(n, listener, quiet).Close()
	broker, err := mqtt.Start(n, mqtt.Config{Listen: []string{"127.0.0.1:0"}, Log: quiet})
	clitest.Must(b, err)
	defer broker.Close()

	ctx, cancel := context.WithTimeout(b.Context(), roundWithin)
	defer cancel()
	_, err = n.Values(ctx, everything) // This waits until the peer knows that it is alone.
	clitest.Must(b, err)
	r := &round{b: b, ctx: ctx, peer: embedded{n}, probed: make(chan struct{}, 1), arrived: make([]bool, size), missing: size}
	r.client = connect(addresses{node: n, http: listener.Addr().String(), mqtt: broker.Addrs()[0], program: program})
	for i := range size {
		r.texts = append(r.texts, fmt.Appendf(nil, "%0*d%s", indexDigits, i, strings.Repeat("x", itemBytes-indexDigits)))
	}
	run(r)
	return r.used
}

// relay times the items from a sender to a reader that is already waiting.
func (r *round) relay(from source, items batch) {
	items.texts = r.texts
	done := make(chan error, 1)
	go func() { done <- r.read(r.client, from) }()
	for len(r.probed) == 0 && len(done) == 0 {
		clitest.Must(r.b, r.peer.send(r.ctx, batch{texts: [][]byte{[]byte(probe)}, transient: items.transient}))
		time.Sleep(50 * time.Millisecond)
	}
	r.time(func() error {
		if err := r.client.send(r.ctx, items); err != nil {
			return err
		}
		return <-done
	})
}

// readStored times the reading of items that the peer already has.
func (r *round) readStored(from source, items batch) {
	items.texts = r.texts
	clitest.Must(r.b, r.peer.send(r.ctx, items))
	r.time(func() error { return r.read(r.client, from) })
}

func (r *round) writeValues() {
	r.time(func() error { return r.client.send(r.ctx, batch{texts: r.texts, keep: true}) })
	clitest.Must(r.b, r.read(r.peer, values))
}

// ask times requests, one after another. The responder is embedded, and returns each request's text.
func (r *round) ask() {
	requests, err := r.peer.Listen(node.ListenOptions{Topics: []string{everything}, Own: true})
	clitest.Must(r.b, err)
	defer requests.Close()
	go func() {
		for m := range requests.All(r.ctx) {
			_, _ = r.peer.Reply(r.ctx, &m, node.Post{Text: m.Text}) // The client reports a missing answer.
		}
	}()
	r.time(func() error {
		return r.collect(func(context.Context) error { return r.client.ask(r.ctx, r.texts, r.note) })
	})
}

func (r *round) read(c client, from source) error {
	return r.collect(func(ctx context.Context) error { return c.read(ctx, from, r.note) })
}

// collect runs a reader, and returns an error unless each item has arrived once.
func (r *round) collect(read func(context.Context) error) error {
	ctx, finish := context.WithCancelCause(r.ctx)
	defer finish(nil)
	r.finish = finish
	err := read(ctx)
	if errors.Is(context.Cause(ctx), errComplete) {
		return nil
	}
	return errors.Join(fmt.Errorf("%d of %d items are missing", r.missing, len(r.texts)), context.Cause(ctx), err)
}

// note checks a text that has arrived.
func (r *round) note(text []byte) {
	if string(text) == probe {
		select {
		case r.probed <- struct{}{}:
		default:
		}
		return
	}
	i, err := strconv.Atoi(string(text[:min(len(text), indexDigits)]))
	if err != nil || i >= len(r.texts) || r.arrived[i] || !bytes.Equal(text, r.texts[i]) {
		r.finish(fmt.Errorf("%q is a duplicate, or was never sent", text))
		return
	}
	r.arrived[i] = true
	r.missing--
	if r.missing == 0 {
		r.finish(errComplete)
	}
}

func (r *round) time(work func() error) {
	runtime.GC() // The garbage of the set-up does not count.
	before := r.processorTime()
	err := work()
	r.used = r.processorTime() - before
	if errors.Is(err, errors.ErrUnsupported) {
		r.b.Skip("the interface has no such traffic")
	}
	clitest.Must(r.b, err)
}

// processorTime returns the time of this process, and of the commands that have ended.
func (r *round) processorTime() (sum time.Duration) {
	for _, who := range []int{syscall.RUSAGE_SELF, syscall.RUSAGE_CHILDREN} {
		var usage syscall.Rusage
		clitest.Must(r.b, syscall.Getrusage(who, &usage))
		sum += time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
	}
	return sum
}
