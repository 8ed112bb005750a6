package journal

import (
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/log/position"
	"hearsay/internal/core/wire"
)

// run is the n-th run of a publisher.
func run(publisher string, n int) wire.Origin {
	return wire.NewOrigin(wire.ID(strings.Repeat(publisher, wire.IDLen)), uint64(n))
}

// A position with many publishers is as long as the list of those that spoke lately, and does not say a second time what the others said. An
// earlier run of the reader itself counts as if it had spoken until the next one began.
func TestPositionForgets(t *testing.T) {
	const kept = 10 * time.Minute
	now := time.Unix(1e9, 0)
	p := NewPosition(now, kept)
	p.Pass(run("c", 1))
	p.Read(run("a", 1), 1, now)
	for i := range 200 {
		p.Read(run("b", i), 1, now)
		now = now.Add(time.Minute)
		if _ = p.String(); len(p.marks) != min(i+3, spared) {
			t.Fatalf("after %d publishers the position has %d marks", i+3, len(p.marks))
		}
	}
	for i := range 100 {
		p.Read(run("d", i), 1, now)
	}
	q, err := ParsePosition(p.String())
	if err != nil {
		t.Fatal(err)
	}
	g := New(now, 1<<20, kept)
	g.Resume(now.Add(time.Hour), &q, false)
	if q.String() != p.String() {
		t.Error("a position forgets before its reader has read on")
	}
	q.Read(run("b", 1), 1, now.Add(time.Hour))
	if _ = q.String(); len(q.marks) != spared || q.marks[q.find(run("c", 1))].Seq != All {
		t.Errorf("the reader's own mark is gone, or others are not: %d marks, want %d", len(q.marks), spared)
	}
}

func TestPositionIsBounded(t *testing.T) {
	p := Position{}
	start := time.Unix(1e9, 0)
	for i := range 3 * position.MaxMarks {
		p.Read(run("a", i), All, start.Add(time.Duration(i)*time.Second))
	}
	p.Read(run("b", 1), All, start)
	text := p.String()
	if len(text) > 12<<10 {
		t.Errorf("a position takes %d bytes", len(text))
	}
	q, err := ParsePosition(text)
	if err != nil || q.String() != text {
		t.Fatalf("a position changed: %v", err)
	}
	for i := range text {
		b := []byte(text)
		b[i] ^= 1
		if _, err := ParsePosition(string(b)); err == nil {
			t.Fatalf("byte %d can be changed", i)
		}
	}
}
