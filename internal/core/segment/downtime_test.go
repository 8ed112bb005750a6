package segment

import (
	"math"
	"slices"
	"testing"
	"time"
)

func TestAStartDescribesTheDowntimeExactly(t *testing.T) {
	const fortnight = 14 * 24 * 3600
	holding := header{opened: atSecond(25), run: 3, hold: hold{from: nanosAt(1)}}
	nothing := func(*fakeDisk) {}
	foreign := func(d *fakeDisk) { d.putMessages("b1@15") }
	local := func(d *fakeDisk) { d.put(headerAt(0), parseLocal("a1@10 a2@20", 10)...) }
	then := func(h header, records ...*Record) func(*fakeDisk) {
		return func(d *fakeDisk) {
			local(d)
			d.put(h, records...)
		}
	}
	plainNote := &Record{Note: true, Published: atSecond(30)}
	laterNote := &Record{Note: true, Published: atSecond(30), Unshared: atSecond(20)}
	for name, c := range map[string]struct {
		put  func(*fakeDisk)
		now  int
		want Return
	}{
		"a new folder":                     {nothing, 100, Return{0, 0, math.MinInt64, nanosAt(100), 0}},
		"a foreign message":                {foreign, 100, Return{85 * time.Second, 0, nanosAt(15), nanosAt(100), nanosAt(15)}},
		"a foreign message, clock behind":  {foreign, 4, Return{0, 11 * time.Second, nanosAt(4), nanosAt(4), nanosAt(4)}},
		"local messages":                   {local, 100, Return{80 * time.Second, 0, nanosAt(10), nanosAt(90), nanosAt(20)}},
		"local messages, clock behind":     {local, 17, Return{0, 3 * time.Second, nanosAt(7), nanosAt(7), nanosAt(17)}},
		"a note reports acknowledgements":  {then(holding, laterNote), 100, Return{70 * time.Second, 0, nanosAt(20), nanosAt(90), nanosAt(30)}},
		"the last run had a hold":          {then(holding, plainNote), 100, Return{70 * time.Second, 0, nanosAt(10), nanosAt(80), nanosAt(30)}},
		"the last header is damaged":       {then(header{}, plainNote), 100, Return{70 * time.Second, 0, nanosAt(10), nanosAt(80), nanosAt(30)}},
		"the last run had nothing to hold": {then(headerAt(25), plainNote), 100, Return{70 * time.Second, 0, nanosAt(30), nanosAt(100), nanosAt(30)}},
		"a first run ends without records": {then(headerAt(30)), 100, Return{70 * time.Second, 0, nanosAt(10), nanosAt(80), nanosAt(30)}},
		"a foreign message has expired": {
			then(header{}, parseMessages("b1@20")...), fortnight + 20, Return{2 * savedWeek, 0, nanosAt(20), nanosAt(fortnight + 10), nanosAt(20)},
		},
	} {
		l := newSmallLog(t)
		c.put(l.files)
		l.startAt(c.now)
		if got := l.Saver.Catalog().Return; got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

// Run 1 publishes three messages, and a neighbor acknowledges the first. Run 3 starts after 100 seconds of downtime, and
// publishes c1. A neighbor then acknowledges the second message.
func TestEachRestartMovesTheMessagesThatWereUnacknowledgedAtThatTime(t *testing.T) {
	for name, c := range map[string]struct {
		now            int
		lastHeaderLost bool
		want           [4]int // the dates of a1, a2, a3 and c1
		least, most    int    // the shifts of a2 and a3
	}{
		"the peer was down":          {now: 1150, want: [4]int{10, 120, 1130, 1135}, least: 100, most: 1100},
		"the last header is damaged": {now: 1150, lastHeaderLost: true, want: [4]int{10, 120, 1130, 1135}, least: 100, most: 1100},
		"the clock is behind":        {now: 100, want: [4]int{-40, 70, 80, 85}, least: 100, most: 100},
	} {
		l := newSmallLog(t)
		first := parseLocal("a1@10 a2@20 a3@30", 20)
		first[2].Before = first[1].Published
		l.files.put(headerAt(0), first[0])
		l.files.put(headerAt(15), first[1:]...)
		h := header{opened: atSecond(130), run: 3, hold: hold{from: nanosAt(20), by: 100 * time.Second}}
		l.files.put(h, parseLocal("c1@135", 120)...)
		h.opened = atSecond(140)
		if c.lastHeaderLost {
			h = header{}
		}
		// The first note has the same unshared time as c1, which shows that the peer did not restart between the segments.
		l.files.put(h,
			&Record{Note: true, Published: atSecond(140), Unshared: atSecond(120)},
			&Record{Note: true, Published: atSecond(150), Unshared: atSecond(130)})
		l.startAt(c.now)

		for i, want := range c.want {
			if r := l.restored[i]; !r.Published.Equal(atSecond(want)) || r.Late != (i > 0) {
				t.Errorf("%s: %s is dated %v and late is %t, want second %d", name, nameOf(&r), r.Published, r.Late, want)
			}
		}
		if got := l.restored[2].Before; !got.Equal(atSecond(c.want[1])) {
			t.Errorf("%s: a3 dates its predecessor at %v", name, got)
		}
		part := &l.Saver.Catalog().Extents[1].Parts[0]
		want := Run{First: 2, Last: 3, Before: nanosAt(c.want[1]), Oldest: nanosAt(c.want[1]), Newest: nanosAt(c.want[2])}
		if !slices.Equal(part.Runs, []Run{want}) {
			t.Errorf("%s: the runs are %+v, want %+v", name, part.Runs, want)
		}
		if part.LeastHeld() != time.Duration(c.least)*time.Second || part.Held != time.Duration(c.most)*time.Second {
			t.Errorf("%s: the shifts range from %v to %v, want %d to %d seconds", name, part.LeastHeld(), part.Held, c.least, c.most)
		}
		if least := l.firstExtent().Parts[0].LeastHeld(); least != 0 {
			t.Errorf("%s: the acknowledged message has moved by %v", name, least)
		}
	}
}

func TestAHoldStopsShortOfTheStartAndLeavesForeignMessagesAlone(t *testing.T) {
	l := newSmallLog(t)
	l.files.put(headerAt(0), append(parseMessages("b1@15-7"), parseLocal("a1@10 a2@20", 10)...)...)
	l.startAt(100)
	local := &l.firstExtent().Parts[0]
	if local.Held != 80*time.Second || local.LeastHeld() != 80*time.Second-time.Millisecond {
		t.Errorf("the shifts of the local messages range from %v to %v", local.LeastHeld(), local.Held)
	}
	foreign := &l.firstExtent().Parts[1]
	if foreign.Held != 7*time.Second || foreign.LeastHeld() != 0 || foreign.Runs[0].Newest != nanosAt(15) {
		t.Errorf("the foreign part is %+v", foreign)
	}
	if r := l.restored[0]; !r.Published.Equal(atSecond(15)) || r.Held != 7*time.Second {
		t.Errorf("the foreign message is dated %v, and held by %v", r.Published, r.Held)
	}
}

func TestAStartReportsAWrongClockOnlyBeyondTheLongestDowntime(t *testing.T) {
	far := savedDay.Add(clockJump)
	for name, c := range map[string]struct {
		second        time.Time // when a second segment was created; zero if there is none
		now           time.Time
		ahead, behind time.Duration
	}{
		"the longest downtime":           {now: far},
		"a longer one":                   {now: far.Add(1), ahead: clockJump + 1},
		"a segment that is plausible":    {second: far, now: savedDay, behind: clockJump},
		"a segment from a wrong clock":   {second: far.Add(1), now: savedDay},
		"all segments are in the future": {now: savedDay.Add(-clockJump - 1), behind: clockJump + 1},
	} {
		disk := newFakeDisk()
		disk.putMessages("a1@0")
		if !c.second.IsZero() {
			disk.put(header{opened: c.second, run: 3})
			disk.put(header{opened: c.second.Add(clockJump), run: 5})
		}
		if found := startSaver(t, disk, c.now).Found(); found.ClockAhead != c.ahead || found.ClockBehind != c.behind {
			t.Errorf("%s: the clock is %v ahead and %v behind", name, found.ClockAhead, found.ClockBehind)
		}
	}
}

func TestAMessageFromTheFutureIsDatedAtTheNextIntactHeaderAndGetsNoIndex(t *testing.T) {
	l := newSmallLog(t)
	l.files.putMessages("a1@5000")
	l.files.put(header{}, parseMessages("a2@20")...)
	l.files.put(headerAt(30), parseMessages("a3@100")...)
	l.startAt(100)
	for i, want := range []time.Time{atSecond(30), atSecond(20), atSecond(100).Add(-time.Millisecond)} {
		if got := l.restored[i].Published; !got.Equal(want) {
			t.Errorf("message %d is dated %v, want %v", i+1, got, want)
		}
	}
	if l.firstIndex() != nil {
		t.Error("an index file stores the corrected date")
	}
}
