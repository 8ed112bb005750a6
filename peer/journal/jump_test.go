package journal

import (
	"testing"
	"time"

	"hearsay/peer/wire"
)

// Otherwise it would go round the mesh for ever.
func TestAJumpIsPassedOnOnce(t *testing.T) {
	now := time.Unix(1e9, 0)
	for _, kind := range []wire.NoteKind{wire.NoteClock, wire.NoteUsed} {
		for _, clock := range []uint64{1, 2} {
			g := New(now, 1<<20, time.Hour)
			g.Join("self")
			g.Learn(wire.Note{Kind: wire.NoteDisk}, now)
			g.Learn(wire.Note{Kind: wire.NoteClock, Subject: 1, Age: time.Hour}, now)
			g.Learn(wire.Note{Kind: wire.NoteUsed, Subject: 2, Age: time.Minute}, now)
			g.Advance(now.Add(time.Second))
			g.News()
			jump := wire.Note{Kind: kind, Subject: clock, Age: map[uint64]time.Duration{1: 2 * time.Hour, 2: 2 * time.Minute}[clock]}
			for _, want := range []bool{true, false} {
				g.Learn(jump, now.Add(time.Second))
				if news := g.News(); (len(news) > 0) != want {
					t.Errorf("after %+v the news are %v, want any: %v", jump, news, want)
				}
			}
		}
	}
}

func TestLateArrivalsOfOtherDaysDoNotAddUp(t *testing.T) {
	const day = 24 * time.Hour
	var mem memory
	mem.late = lateArrival{longAgo, longAgo}
	for d := range 3 * maxLate {
		at := time.Duration(d) * day
		if late := (lateArrival{at, at + time.Minute}); !mem.lates.add(late) || mem.lates.add(late) {
			t.Fatalf("the late arrival of day %d is not news exactly once", d)
		}
	}
	for d := range 3 * maxLate {
		if at := time.Duration(d) * day; !mem.cameLate(at+time.Second, at+time.Second) {
			t.Errorf("the late arrival of day %d is forgotten", d)
		}
	}
	if last := (3*maxLate - 1) * day; len(mem.lates) > maxLate || mem.cameLate(last-time.Hour, last-time.Minute) {
		t.Errorf("a message of an earlier day seems to have come on the last: %v", mem.lates)
	}
}
