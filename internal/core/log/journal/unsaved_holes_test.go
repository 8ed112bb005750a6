package journal_test

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/log/journaltest"
	"hearsay/internal/core/segment"
)

// smallMemory contains about 15 messages.
const smallMemory = 2 << 10

// overflowRun is a mesh whose peer with files has little memory, and a disk that fails or hangs at times.
type overflowRun struct {
	*mesh
	reported map[*journal.Origin]bool // by Holed, since the origin last awaited no hole of damage
	gaveUp   map[*journal.Origin]bool
}

func TestMessagesThatNoDiskTookAreAwaitedAgain(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := &overflowRun{mesh: newMesh(t, smallMemory), reported: map[*journal.Origin]bool{}, gaveUp: map[*journal.Origin]bool{}}
		givesUp := rapid.Bool().Draw(t, "gives up")
		throughout := r.subscribe(query{Start: "history", Raw: true})
		t.Repeat(map[string]func(*rapid.T){
			"receive":  r.receive,
			"backfill": r.backfillSome,
			"fail":     func(t *rapid.T) { r.files.FailDisk(rapid.Bool().Draw(t, "fails")) },
			"write":    func(*rapid.T) { r.files.Write() },
			"save":     func(*rapid.T) { r.files.Save() },
			"give up": func(t *rapid.T) {
				if givesUp {
					r.giveUp(t)
				}
			},
			"read": func(t *rapid.T) {
				r.settle()
				r.files.Fetch()
				throughout.files.read(rapid.IntRange(1, 20).Draw(t, "most"))
			},
			"": r.check,
		})
		r.files.FailDisk(false)
		r.wait(segment.RetryInterval)
		r.files.Save()
		r.backfillAll(t)
		r.check(t)
		r.wantSameLog(t)
		if r.files.DiskBehind() {
			t.Fatal("the disk counts as behind, and has all")
		}
		r.subscribe(r.anyQuery(t)).wantSame(t, r.mesh)
		if !givesUp {
			throughout.wantSame(t, r.mesh)
		}
	})
}

func (r *overflowRun) giveUp(t *rapid.T) {
	p := r.anyPublisher(t)
	o := r.files.Origin(p)
	giveUp(o, rapid.Uint64Range(0, p.Last()).Draw(t, "message"))
	r.gaveUp[o] = true
}

func (r *overflowRun) check(t *rapid.T) {
	for _, o := range r.files.Holed() {
		r.reported[o] = true
	}
	for _, p := range r.publishers {
		r.checkOrder(t, p)
		r.checkCover(t, p)
	}
}

// checkOrder looks at the list of holes.
func (r *overflowRun) checkOrder(t *rapid.T, p *journaltest.Publisher) {
	o := r.files.Origin(p)
	holes := slices.Collect(o.Holes)
	above := o.Upto
	for _, h := range holes {
		if h.Low >= h.High || h.High > above {
			t.Fatalf("the holes of %s up to %d are %+v: want them sorted, disjoint and not empty", p.Name, o.Upto, holes)
		}
		if h.At < p.Message(h.High).Published.Sub(firstStart) {
			t.Fatalf("hole %+v of %s counts as older than its last message", h, p.Name)
		}
		above = h.Low
	}
	awaitsDamage := slices.ContainsFunc(holes, func(h journal.Hole) bool { return h.Damage && h.Awaited })
	if awaitsDamage && !r.reported[o] && !r.gaveUp[o] {
		t.Fatalf("%s has the holes %+v, and Holed has not returned it", p.Name, holes)
	}
	r.reported[o] = awaitsDamage
}

// checkCover looks for each message in memory, in the files and in the holes.
func (r *overflowRun) checkCover(t *rapid.T, p *journaltest.Publisher) {
	o := r.files.Origin(p)
	has := kept(r.files, p)
	took := kept(r.memory, p)
	for seq := uint64(1); seq <= o.Upto; seq++ {
		h := o.Hole(seq)
		inHole := h.High > 0
		switch {
		case has[seq] == inHole:
			t.Fatalf("message %d of %s is kept: %t, and in a hole: %t", seq, p.Name, has[seq], inHole)
		case took[seq] != (has[seq] || h.Damage):
			t.Fatalf("message %d of %s was taken: %t, is kept: %t, and has the hole %+v", seq, p.Name, took[seq], has[seq], h)
		case inHole && !h.Awaited && !r.gaveUp[o]:
			t.Fatalf("message %d of %s is not awaited: %+v", seq, p.Name, h)
		}
	}
}

func TestTheDiskIsBehindWhenHalfOfMemoryWaitsForIt(t *testing.T) {
	const memory = 32 << 10
	for _, history := range []bool{false, true} {
		peer := journaltest.Start(journaltest.Config{Block: 256, Tail: 256, Memory: memory}, firstStart)
		peer.Save()
		p := publisherAt(0, make([]time.Duration, 500)...)
		for count := uint64(0); count < p.Last() && !peer.DiskBehind(); count++ {
			if history {
				peer.Backfill(p, p.Last()-count)
			} else {
				peer.Receive(p, count+1)
			}
		}
		if peer.Bytes() <= memory/2 || peer.Bytes() > memory/2+256 {
			t.Errorf("history %t: the disk is behind at %d of %d bytes", history, peer.Bytes(), memory)
		}
		if peer.Save(); peer.DiskBehind() {
			t.Errorf("history %t: the disk is behind, and has all", history)
		}
	}
}
