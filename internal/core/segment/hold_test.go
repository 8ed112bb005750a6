package segment

import (
	"math"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

const month = 30 * 24 * time.Hour

// sell saves so many local messages, a second apart. No neighbor has confirmed the local messages from a time on.
func (l *smallLog) sell(count int, unshared time.Time) {
	l.fill(count, func(r *Record) {
		r.Local = true
		r.Unshared = unshared
	})
}

// returnAfter starts the saver after an outage, and saves a note as a peer does.
func (l *smallLog) returnAfter(outage time.Duration) {
	l.now = l.now.Add(outage)
	l.start()
	l.Add(AppendRecord(nil, &Record{Note: true, Published: l.now, Unshared: time.Unix(0, l.Catalog().Return.Unshared)}))
	l.step()
}

// collector is a Sink that keeps the messages.
type collector []Record

func (c *collector) Message(_ int, r *Record, _ bool) { *c = append(*c, *r) }
func (*collector) Expect(int, int)                    {}
func (*collector) Pass(int, Run)                      {}
func (*collector) Stop(int, uint64, int64)            {}
func (*collector) Full() bool                         { return false }

// readUntil returns the messages of the first origin that have not expired, up to a time.
func (l *smallLog) readUntil(until int64) []Record {
	var got collector
	stock := l.stocks()[smallOrigin(0)].Update(nil, nil, l.catalog.since)
	pager := NewPager(l.files, l.indexes)
	for _, run := range stock.Runs {
		for from := run.First; from <= run.Last; {
			before := len(got)
			want := Want{Stock: stock, From: from, To: run.Last, Since: math.MinInt64, Ends: math.MaxInt64}
			if outcome := pager.Page(&Query{Wants: []Want{want}, Horizon: math.MaxInt64, Until: until}, &got); outcome.Bad != nil {
				l.t.Fatalf("%s is bad", outcome.Bad.Name)
			}
			if len(got) == before {
				return got
			}
			from = got[len(got)-1].Seq + 1
		}
	}
	return got
}

func TestOutagesDoNotAgeWhatNoNeighborHasConfirmed(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		l := newSmallLog(t)
		confirmed := rapid.IntRange(0, 40).Draw(t, "confirmed")
		l.sell(confirmed, l.now)
		l.sell(rapid.IntRange(1, 40).Draw(t, "unconfirmed"), l.now)
		all := l.saved[smallOrigin(0)]
		l.now = all[len(all)-1].Published
		var off time.Duration
		for range rapid.IntRange(1, 4).Draw(t, "outages") {
			outage := rapid.SampledFrom([]time.Duration{time.Minute, 12 * time.Hour, month, 60 * month}).Draw(t, "outage")
			off += outage
			l.returnAfter(outage)
			l.now = l.now.Add(time.Second)
			l.Add(AppendRecord(nil, &Record{Note: true, Published: l.now, Unshared: time.Unix(0, l.Catalog().Return.Unshared)}))
			l.step()
		}
		if off > savedWeek {
			all = all[confirmed:]
		}
		got := l.readUntil(math.MaxInt64)
		if len(got) != len(all) {
			t.Fatalf("it has %d messages, want %d", len(got), len(all))
		}
		for i, r := range got {
			held := off
			if r.Seq <= uint64(confirmed) {
				held = 0
			}
			// No message is dated in the last millisecond before a start.
			if !r.Published.Add(-r.Held).Equal(all[i].Published) || (r.Held-held).Abs() > time.Millisecond || r.Late != (held > 0) {
				t.Fatalf("number %d of %v is dated %v and held by %v, want %v", r.Seq, all[i].Published, r.Published, r.Held, held)
			}
		}
		half := len(all) / 2
		if got := l.readUntil(all[half].Published.UnixNano()); len(got) != half+1 {
			t.Fatalf("%d messages are no later than the best guess of number %d", len(got), all[half].Seq)
		}
	})
}

func TestAnUnconfirmedMessageIsLateAlsoIfTheClockHasGoneBack(t *testing.T) {
	l := newSmallLog(t)
	l.sell(2, l.now)
	l.sell(3, l.now)
	l.returnAfter(-month)
	var late []bool
	for _, r := range l.readUntil(math.MaxInt64) {
		late = append(late, r.Late)
	}
	if want := []bool{false, false, true, true, true}; !slices.Equal(late, want) {
		t.Errorf("the messages are late as %v, want %v", late, want)
	}
}

func TestAHeldMessageIsDeletedOnlyOnceThePeerHasRunForTheRetention(t *testing.T) {
	l := newSmallLog(t)
	l.sell(30, l.now)
	l.returnAfter(month)
	for _, c := range []struct {
		runs time.Duration
		want uint64
	}{{savedWeek - time.Hour, 30}, {2 * time.Hour, 0}} {
		l.now = l.now.Add(c.runs)
		l.step()
		l.step()
		if got := l.stocks()[smallOrigin(0)].Count(1, 30); got != c.want {
			t.Errorf("%v later it has %d messages, want %d", c.runs, got, c.want)
		}
	}
}

func TestMessagesOfNeighborsAgeAndAreInDoubt(t *testing.T) {
	l := newSmallLog(t)
	l.sell(1, l.now)
	foreign := l.next(smallOrigin(1), time.Minute, "a")
	l.Add(AppendRecord(nil, foreign))
	l.step()
	l.returnAfter(time.Hour)
	if got := l.stocks()[smallOrigin(1)].Runs[0].Newest; got != foreign.Published.UnixNano() {
		t.Errorf("it is dated %v", time.Unix(0, got))
	}
	if got := l.Saver.Catalog().Return; got.Outage != time.Hour || got.Guessed != foreign.Published.UnixNano() {
		t.Errorf("the start has found %+v", got)
	}
}

func TestAClockThatIsSetForwardLengthensTheHoldOfItsRun(t *testing.T) {
	l := newSmallLog(t)
	l.sell(3, l.now)
	l.returnAfter(0)
	l.FollowClock(l.now, l.now.Add(month))
	l.step()
	l.returnAfter(month + time.Second)
	if got := l.readUntil(math.MaxInt64); len(got) != 3 || got[0].Held < month {
		t.Errorf("it has %+v", got)
	}
}

func TestHeldMessagesDoNotOutgrowTheLimitOfBytes(t *testing.T) {
	l := newSmallLog(t)
	l.cfg.Bytes = 16 << 10
	for range 10 {
		l.returnAfter(12 * time.Hour)
		l.sell(70, time.Unix(0, l.Catalog().Return.Unshared))
	}
	if c := l.Catalog(); c.Weight > c.Limit*3/2 || !l.stocks()[smallOrigin(0)].Has(700) {
		t.Errorf("it has %d bytes of %d, and %+v", c.Weight, c.Limit, l.stocks()[smallOrigin(0)].Runs)
	}
}

func TestACopyOfAHeldMessageKeepsBothDates(t *testing.T) {
	l := newSmallLog(t)
	l.sell(3, l.now)
	l.returnAfter(month)
	copies, err := l.readSince(l.segments[0], math.MinInt64)
	var r Record
	if e := firstRecord(copies); err != nil || !new(decoder).message(e, e.time(), &r) {
		t.Fatal(err)
	}
	if want := l.readUntil(math.MaxInt64)[0]; !r.Published.Equal(want.Published) || r.Held != want.Held || !r.Local || !r.Late {
		t.Errorf("the copy is %+v, want %+v", r, want)
	}
}

func TestAnExpiredCopyIsNotReadInPlaceOfOneThatCameBack(t *testing.T) {
	l := newSmallLog(t)
	l.cfg.BlockBytes = 4 << 10
	l.start()
	foreign := *l.next(smallOrigin(0), 0, "a")
	l.Add(AppendRecord(nil, &foreign))
	own := l.next(smallOrigin(1), time.Second, "a")
	own.Local = true
	own.Unshared = l.now
	l.Add(AppendRecord(nil, own))
	l.step()
	l.returnAfter(month)
	foreign.Published = l.now
	l.Add(AppendRecord(nil, &foreign))
	l.step()
	l.returnAfter(time.Second)
	q := Query{Horizon: math.MaxInt64, Until: math.MaxInt64}
	for _, origin := range []int{0, 1} {
		q.Wants = append(q.Wants, Want{Stock: l.stocks()[smallOrigin(origin)], From: 1, To: 1, Since: math.MinInt64, Ends: math.MaxInt64})
	}
	var got collector
	NewPager(l.files, l.indexes).Page(&q, &got)
	if len(got) != 2 || got[0].Published.Before(savedDay.Add(month)) || got[1].Published.Before(savedDay.Add(month)) {
		t.Errorf("it reads %+v", got)
	}
}
