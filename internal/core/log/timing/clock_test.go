package timing

import (
	"slices"
	"testing"
	"time"
)

const (
	own      = 1 // the ID of the peer's own clock
	capacity = 3 // the limit of the tables in these tests
	minute   = time.Minute
)

// clocksUsing returns the table of a peer whose readers use the given clocks.
func clocksUsing(used ...Clock) *Clocks {
	cs := &Clocks{}
	cs.Start(own)
	for _, c := range used {
		cs.Keep(c, 0, capacity, false)
	}
	return cs
}

// fullClocks returns a full table. The peer's own clock has been unused for longest, and clock 3 is next.
func fullClocks() *Clocks {
	return clocksUsing(Clock{ID: own}, Clock{ID: 2, LastUsed: 2 * minute}, Clock{ID: 3, LastUsed: minute})
}

func idsOf(list []Clock) (ids []uint64) {
	for _, c := range list {
		ids = append(ids, c.ID)
	}
	return ids
}

func TestAPrivateClockIsFoundButNotShared(t *testing.T) {
	cs := clocksUsing(Clock{ID: 2, Zero: -minute})
	cs.KeepPrivate(Clock{ID: 3, Zero: -2 * minute}, capacity)
	cs.KeepPrivate(Clock{ID: 2, Zero: -3 * minute}, capacity)
	type answer struct {
		zero                time.Duration
		known, shared, used bool
	}
	for id, want := range map[uint64]answer{
		own: {0, true, true, false},
		2:   {-minute, true, true, true},
		3:   {-2 * minute, true, false, false},
		4:   {},
	} {
		c, known := cs.Find(id)
		_, shared := cs.FindShared(id)
		if got := (answer{c.Zero, known, shared, cs.IsUsed(id)}); got != want {
			t.Errorf("clock %d is %+v, want %+v", id, got, want)
		}
	}
	if _, known := new(Clocks).Find(0); known {
		t.Error("a position without a clock has a known clock at a peer that has not started its own")
	}
}

func TestAFullListOfPrivateClocksDropsOnlyANewOne(t *testing.T) {
	cs := clocksUsing()
	for _, id := range []uint64{2, 2, 3, 4, 5, 2} {
		if full := cs.KeepPrivate(Clock{ID: id}, capacity); full != (id == 5) {
			t.Errorf("for clock %d the list is full: %t", id, full)
		}
	}
	if got := idsOf(cs.Private()); !slices.Equal(got, []uint64{2, 3, 4}) {
		t.Errorf("the private clocks are %v", got)
	}
}

func TestAPeerAdoptsAnOlderClockOrAHigherReadingOfItsOwn(t *testing.T) {
	for name, c := range map[string]struct {
		reported, oldest Clock
		isNews           bool
	}{
		"no clock":                  {Clock{Zero: -minute}, Clock{ID: own}, false},
		"a reading in tolerance":    {Clock{ID: own, Zero: -ClockTolerance}, Clock{ID: own}, false},
		"a higher reading":          {Clock{ID: own, Zero: -ClockTolerance - 1}, Clock{ID: own, Zero: -ClockTolerance - 1}, false},
		"a lower reading":           {Clock{ID: own, Zero: minute}, Clock{ID: own}, false},
		"another clock of that age": {Clock{ID: 2}, Clock{ID: own}, false},
		"an older clock":            {Clock{ID: 2, Zero: -1}, Clock{ID: 2, Zero: -1}, true},
	} {
		cs := clocksUsing()
		if isNews := cs.Adopt(c.reported, minute); isNews != c.isNews || cs.Oldest() != c.oldest {
			t.Errorf("after %s the oldest is %+v, and that is news: %t", name, cs.Oldest(), isNews)
		}
	}
}

// New positions referred to the oldest clock until it was replaced, so it must not be the first to be evicted afterwards.
func TestAReplacedClockWasInUseUntilThen(t *testing.T) {
	cs := fullClocks()
	cs.Adopt(Clock{ID: 9, Zero: -minute}, 5*minute)
	cs.Keep(Clock{ID: 9, Zero: -minute}, 5*minute, capacity, false)
	if got := idsOf(cs.Used()); !slices.Equal(got, []uint64{own, 2, 9}) {
		t.Errorf("the used clocks are %v", got)
	}
}

func TestAFullTableEvictsTheStalestClockOnlyForAClearlyFresherOne(t *testing.T) {
	for lastUsed, want := range map[time.Duration][]uint64{
		minute + DateError:     {own, 2, 3},
		minute + DateError + 1: {own, 2, 4},
	} {
		cs := fullClocks()
		kept, isNews, full := cs.Keep(Clock{ID: 4, LastUsed: lastUsed}, 0, capacity, false)
		admitted := slices.Contains(want, 4)
		if got := idsOf(cs.Used()); !slices.Equal(got, want) || !full || isNews != admitted || (kept.ID == 4) != admitted {
			t.Errorf("a clock last used at %v leaves %v: kept %+v, news %t, full %t", lastUsed, got, kept, isNews, full)
		}
	}
}

func TestAFullTableAlwaysAdmitsTheOldestClock(t *testing.T) {
	cs := clocksUsing(Clock{ID: 2, LastUsed: minute}, Clock{ID: 3, LastUsed: minute}, Clock{ID: 4, LastUsed: 2 * minute})
	cs.Keep(Clock{ID: own}, 0, capacity, false)
	if got := idsOf(cs.Used()); !slices.Equal(got, []uint64{3, 4, own}) {
		t.Errorf("the used clocks are %v", got)
	}
}

func TestAKnownClockKeepsItsHighestReadingAndItsLatestUse(t *testing.T) {
	for name, c := range map[string]struct {
		reported   Clock
		amongDisks bool
		want       Clock
		isNews     bool
	}{
		"a lower reading":           {Clock{Zero: minute}, false, Clock{Zero: -minute, LastUsed: minute}, false},
		"a later use":               {Clock{Zero: -minute, LastUsed: 2 * minute}, false, Clock{Zero: -minute, LastUsed: 2 * minute}, false},
		"a slightly higher one":     {Clock{Zero: -minute - MinJump + 1}, false, Clock{Zero: -minute - MinJump + 1, LastUsed: minute}, false},
		"a jump":                    {Clock{Zero: -minute - MinJump}, false, Clock{Zero: -minute - MinJump, LastUsed: minute}, true},
		"a jump in a mesh of disks": {Clock{Zero: -minute - MinJump}, true, Clock{Zero: -minute - MinJump, LastUsed: minute}, false},
	} {
		cs := clocksUsing(Clock{ID: 2, Zero: -minute, LastUsed: minute})
		c.reported.ID = 2
		kept, isNews, full := cs.Keep(c.reported, 0, capacity, c.amongDisks)
		stored, _ := cs.Find(2)
		if kept != stored || kept.Zero != c.want.Zero || kept.LastUsed != c.want.LastUsed || isNews != c.isNews || full {
			t.Errorf("%s leaves %+v: kept %+v, news %t, full %t", name, stored, kept, isNews, full)
		}
	}
}

func TestAmongDisksAFullTableTrustsOnlyClocksThatNoPeerCanHaveEvicted(t *testing.T) {
	const threshold = minute + DateError
	cs := clocksUsing(Clock{ID: own}, Clock{ID: 2, Zero: threshold + 1, LastUsed: 2 * minute}, Clock{ID: 3, Zero: threshold, LastUsed: minute})
	cs.KeepPrivate(Clock{ID: 4}, capacity)
	for name, c := range map[string]struct {
		id               uint64
		limit            int
		amongDisks, want bool
	}{
		"the oldest clock":                   {own, capacity, true, true},
		"a clock that is too new to evict":   {2, capacity, true, true},
		"a clock that may have been evicted": {3, capacity, true, false},
		"that clock without disks":           {3, capacity, false, true},
		"that clock in a table with room":    {3, capacity + 1, true, true},
		"a private clock":                    {4, capacity, true, true},
		"an unknown clock":                   {5, capacity, true, false},
	} {
		if _, trusted := cs.Trusted(c.id, c.limit, c.amongDisks); trusted != c.want {
			t.Errorf("%s is trusted: %t", name, trusted)
		}
	}
}

func TestOnlyTheFirstReadingOfAClockAllowsForItsTransit(t *testing.T) {
	cs := clocksUsing(Clock{ID: 2})
	for onItsWay, want := range map[time.Duration]time.Duration{0: 0, time.Second: 0, 3 * time.Second: 2 * time.Second, minute: 3 * time.Second} {
		if first, again := cs.TransitAllowance(3, onItsWay), cs.TransitAllowance(2, onItsWay); first != want || again != 0 {
			t.Errorf("after %v in transit a new clock gets %v and a known one %v, want %v and 0", onItsWay, first, again, want)
		}
	}
}

func TestANewClockIsRepeatedOnceAndNeverAmongDisks(t *testing.T) {
	cs := clocksUsing()
	cs.Keep(Clock{ID: 2}, minute+time.Second, capacity, false)
	cs.Keep(Clock{ID: 3}, minute, capacity, false)
	const first, second = minute + RepeatAfter, minute + time.Second + RepeatAfter
	for _, step := range []struct {
		now        time.Duration
		amongDisks bool
		due        []uint64
		next       time.Duration
	}{
		{first - 1, false, nil, first},
		{first, true, nil, Never},
		{first, false, []uint64{3}, second},
		{second, false, []uint64{2}, Never},
		{time.Hour, false, nil, Never},
	} {
		if due, next := cs.Repeats(step.now, step.amongDisks); !slices.Equal(idsOf(due), step.due) || next != step.next {
			t.Errorf("at %+v the clocks %v are due, and the next at %v", step, idsOf(due), next)
		}
	}
}

func TestAClockJumpsOnlyForwardAndOnlyAmongDisks(t *testing.T) {
	for name, c := range map[string]struct {
		reported           Clock
		amongDisks, jumps  bool
		oldest, own, other time.Duration // the zeros afterwards
	}{
		"the oldest clock": {Clock{ID: own, Zero: -MinJump}, true, true, -MinJump, -MinJump, minute},
		"a used clock":     {Clock{ID: 2, Zero: minute - MinJump}, true, true, 0, 0, minute - MinJump},
		"a small step":     {Clock{ID: 2, Zero: minute - MinJump + 1}, true, false, 0, 0, minute},
		"a step back":      {Clock{ID: 2, Zero: 2 * minute}, true, false, 0, 0, minute},
		"an unknown clock": {Clock{ID: 3, Zero: -minute}, true, false, 0, 0, minute},
		"no disks":         {Clock{ID: own, Zero: -minute}, false, false, 0, 0, minute},
	} {
		cs := clocksUsing(Clock{ID: own}, Clock{ID: 2, Zero: minute})
		jumped := cs.TakeJump(c.reported, c.amongDisks)
		if used := cs.Used(); jumped != c.jumps || cs.Oldest().Zero != c.oldest || used[0].Zero != c.own || used[1].Zero != c.other {
			t.Errorf("%s jumps: %t, and leaves %+v", name, jumped, cs)
		}
	}
}
