package watch

import (
	"slices"
	"strings"
	"testing"

	"hearsay/lab/internal/fleet"
)

// whyMissing is why a peer misses the newest message.
func (x *tale) whyMissing(n int) string {
	x.t.Helper()
	a, err := x.m.Account("last")
	if err != nil {
		x.t.Fatal(err)
	}
	for i := range a.Missing {
		if a.Missing[i].Peer == n {
			return a.Missing[i].say(a)
		}
	}
	return ""
}

func (x *tale) wantWhy(n int, want string) {
	x.t.Helper()
	if got := x.whyMissing(n); !strings.HasPrefix(got, want) {
		x.t.Errorf("peer-%d misses it: %s; want %s", n, got, want)
	}
}

// TestLossIsTheReason has all be lost that a publisher sends, which in the end costs it its links.
func TestLossIsTheReason(t *testing.T) {
	x := six(t)
	x.fault(150, fleet.Fault{Kind: fleet.Loss, Share: 1, Peers: []int{1}})
	w := x.say(200, 1, "hello")
	const why = "100% of what peer-1 sends is lost since 15:04:05.150 (50 ms before this was published)"
	x.now(300)
	x.wantWhy(2, why)
	for _, n := range []int{2, 5, 6} {
		x.unlink(5100, 1, n, "silent")
		x.unlink(5100, n, 1, "silent")
	}
	x.now(5150)
	x.link(5200, 5, 6) // which would have come late in any case
	x.now(5300)
	x.wantWhy(2, why+"; its part is 2,3,5,6")
	x.now(8000)
	x.fault(8100, fleet.Of(fleet.Heal))
	x.now(8200)
	x.wantWhy(2, "in another part than the peers that have it since 15:04:10.100; its part is 2,3,5,6")
	x.link(9000, 3, 5) // what happens elsewhere is no reason
	x.now(9100)
	x.wantWhy(2, "in another part than the peers that have it since 15:04:10.100; its part is 2,3,5,6")
	x.link(9200, 1, 2)
	x.hear(9300, 2, 1, "catch-up", w)
	x.now(9400)
	if a, err := x.m.Account("last"); err != nil || len(a.Tree) != 2 || a.Tree[1].Why != "100% of what peer-1 sends was lost for 8.0 s" {
		t.Errorf("%+v, %v", a, err)
	}
}

// A peer that starts later keeps a message, too, if it met one that had it.
func TestNewcomersKeepAMessage(t *testing.T) {
	x := six(t)
	x.kill(150, 2)
	x.kill(150, 3)
	w := x.say(200, 1, "hello")
	x.start(1000, 2)
	x.kill(3000, 1)
	x.kill(4000, 2)
	x.start(5000, 3)
	if a, _ := x.m.Account(w.ID); len(a.Missing[0].Kept) != 0 {
		t.Errorf("kept by %v, which started when all holders were dead", a.Missing[0].Kept)
	}
	w = x.say(6000, 3, "again")
	x.start(7000, 1)
	x.kill(9000, 3)
	x.start(10000, 2)
	x.kill(12000, 1)
	x.now(13000)
	if a, _ := x.m.Account(w.ID); !slices.Equal(a.Missing[0].Kept, []int{2}) || a.Missing[0].Gone {
		t.Errorf("got %+v, want it kept by peer 2", a.Missing[0])
	}
}

// TestTimeline asks what was so, and for how long.
func TestTimeline(t *testing.T) {
	var l timeline[int]
	is := func(n int) func(int) bool { return func(v int) bool { return v == n } }
	for ms, v := range []int{1, 1, 2, 1} {
		l.add(at(float64(100*(ms+1))), v)
	}
	if s := l.period(at(250), is(1)); s == nil || !s.from.Equal(at(100)) || !s.until.Equal(at(300)) {
		t.Errorf("it was 1 in %+v", s)
	}
	if s := l.period(at(900), is(1)); s == nil || !s.from.Equal(at(400)) || !s.until.IsZero() {
		t.Errorf("it is 1 in %+v", s)
	}
	if s := l.period(at(50), is(1)); s != nil || l.period(at(350), is(1)) != nil {
		t.Errorf("before all it was 1 in %+v", s)
	}
	if l.during(at(0), at(250), is(2)) || !l.during(at(250), at(300), is(2)) || l.during(at(400), at(900), is(2)) {
		t.Error("it was 2 from 300 ms to 400")
	}
	for i := range 10 * maxPeriods {
		l.add(at(float64(1000+i)), i)
	}
	if len(l) > maxPeriods || l.last() != 10*maxPeriods-1 {
		t.Errorf("%d are remembered, and the last is %d", len(l), l.last())
	}
}

// TestNeverRead has a publisher die with what it said.
func TestNeverRead(t *testing.T) {
	x := six(t)
	x.fault(150, fleet.Of(fleet.Isolate, 2))
	w := x.say(200, 2, "last words")
	x.kill(2200, 2)
	x.now(2300)
	x.want("last words", `
"last words" from peer-2, 15:04:05.200: died with its publisher
peer-2   published
not expected at peer-1: it died with peer-2, which was killed 2.0 s after this was published
not expected at peer-4: killed 100 ms before this was published
nor at 3 other peers, for reasons like these
trace 4bf92f3577b34da6a3ce929d0e020001
`)
	figures := func(missing, never int) {
		t.Helper()
		if f := x.m.Figures(); f.Missing != missing || f.Lost != 0 || f.NeverRead != never {
			t.Errorf("want %d missing and %d never read: %+v", missing, never, f)
		}
	}
	figures(0, 1)
	if !x.m.State().Messages[0].Died {
		t.Error("the state does not say that it died")
	}
	// It got out to one, after all, whose word comes late: then it is owed to all who live.
	x.hear(2350, 3, 2, "eager", w)
	x.now(2400)
	figures(3, 0)
	x.kill(2500, 3)
	x.now(9000)
	figures(0, 0)
	if a, err := x.m.Account("last words"); err != nil || a.Heard != 1 || a.Owed != 1 || a.Others[0].Why != "it died with peer-2, and with all other peers that had it" {
		t.Errorf("%+v, %v", a, err)
	}

	// In a network that is whole it dies with a publisher that ends at once, and not with one that had had the time.
	x = six(t)
	x.say(200, 2, "first")
	x.kill(900, 2)
	x.say(1200, 1, "second")
	x.kill(3200, 1)
	x.now(9000)
	if f := x.m.Figures(); f.Missing != 3 || f.Lost != 3 || f.NeverRead != 1 {
		t.Errorf("%+v", f)
	}
	x.wantWhy(3, "peer-1, the only peer that had it, is dead since 15:04:08.200")
}
