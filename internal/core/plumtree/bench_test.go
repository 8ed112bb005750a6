package plumtree

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

// benchTree is a peer with some links, which have told it what an origin's number is.
func benchTree(links int) *Tree {
	start := time.Unix(1e9, 0)
	t := New(Config{Self: letter('s'), Name: "self", Started: start, Retain: 10 * time.Minute, RetainBytes: 64 << 20}, rand.New(rand.NewPCG(1, 2)))
	for i := range links {
		conn := wire.Conn(i + 1)
		t.LinkUp(start, conn, time.Hour)
		t.Receive(start, conn, &wire.Frame{Verb: wire.VerbOrigin, Control: &wire.Named{Origin: letter('a'), Name: "peer-a"}}, start)
		t.Receive(start, conn, &wire.Frame{Verb: wire.VerbClock}, start)
		t.Receive(start, conn, &wire.Frame{Verb: wire.VerbIHave}, start)
		t.Effects()
	}
	return t
}

// receiver returns a function that has a peer receive the next message, and take the effects of 32 at once.
func receiver(eager, lazy int) func() {
	t := benchTree(1 + eager + lazy)
	for _, l := range t.links[1+eager:] {
		l.push.child = false
	}
	frame := wire.Frame{Verb: wire.VerbMsg, Msg: wire.Msg{Hops: 1, Seq: 1, Body: bytes.Repeat([]byte("x"), 100)}}
	now := t.cfg.Started
	return func() {
		if frame.Msg.Seq%32 == 0 {
			now = now.Add(50 * time.Microsecond)
			t.Effects()
		}
		t.Receive(now, 1, &frame, now)
		frame.Msg.Seq++
	}
}

func publisher(links int) func() {
	t := benchTree(links)
	body := bytes.Repeat([]byte("x"), 100)
	now := t.cfg.Started
	return func() {
		if t.Next()%32 == 0 {
			now = now.Add(50 * time.Microsecond)
			t.Effects()
		}
		t.Publish(now, body, wire.Context{})
	}
}

// A message that nobody traces allocates nothing of its own. The log's chunks, and small frames, are
// allocated now and then.
func TestNoAllocations(t *testing.T) {
	for name, f := range map[string]func(){"receive": receiver(3, 2), "publish": publisher(4)} {
		if n := testing.AllocsPerRun(100000, f); n > 0 {
			t.Errorf("%s: %v allocations for each message", name, n)
		}
	}
}

func BenchmarkReceive(b *testing.B) {
	for _, links := range [][2]int{{0, 0}, {1, 0}, {3, 0}, {2, 4}} {
		b.Run(fmt.Sprintf("eager=%d,lazy=%d", links[0], links[1]), func(b *testing.B) {
			b.ReportAllocs()
			for f := receiver(links[0], links[1]); b.Loop(); {
				f()
			}
		})
	}
}

func BenchmarkPublish(b *testing.B) {
	b.ReportAllocs()
	for f := publisher(4); b.Loop(); {
		f()
	}
}

// Each publisher's first message comes in a turn of its own. The time for one must not grow with their number.
func BenchmarkNewPublishers(b *testing.B) {
	for _, publishers := range []int{1000, 10000} {
		b.Run(fmt.Sprint(publishers), func(b *testing.B) {
			for b.Loop() {
				t := benchTree(4)
				t.room = maxSavedOrigins
				now := t.cfg.Started.Add(liveFirst)
				for i := range publishers {
					named := wire.Named{Number: i, Origin: wire.NewOrigin(wire.ID(fmt.Sprintf("%032x", i+1)), 1), Name: "job"}
					t.Receive(now, 1, &wire.Frame{Verb: wire.VerbOrigin, Control: &named}, now)
					t.Receive(now, 1, &wire.Frame{Verb: wire.VerbMsg, Msg: wire.Msg{Hops: 1, Number: i, Seq: 1}}, now)
					t.Effects()
				}
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*publishers), "ns/publisher")
		})
	}
}
