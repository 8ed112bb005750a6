package group

import (
	"errors"
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/log/journaltest"
	"hearsay/internal/core/read/readers"
	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
)

// lose publishes jobs that no reader can get.
func (m *machine) lose(count int) {
	for range count {
		m.log.Receive(m.self, m.self.Publish(journaltest.Message{Published: m.site.now, Head: wire.Head{Topic: "jobs"}, Expired: true}))
	}
}

// saves reports how many records a machine sets during a call, and how many of them the disks are to take at once.
func (m *machine) saves(during func()) (all, urgent int) {
	from := m.self.Last()
	during()
	for _, message := range m.self.Messages[from:] {
		if message.Head.Hidden && message.Text != "" {
			all++
			urgent += len(message.Head.Headers)
		}
	}
	return all, urgent
}

func TestALossIsShownUntilItsMessageIsConfirmed(t *testing.T) {
	s, a, b := newSite(t)
	jobs := Options{Topics: []string{"jobs"}}
	w := a.join(jobs)
	a.send("1")
	w.work()
	a.lose(3)
	a.publish(wire.Head{Topic: "jobs", TTL: time.Second}, "expires")
	s.wait(2 * time.Second)
	a.send("2", "3")
	for _, next := range []*machine{b, a} {
		got := w.Take(s.now, nil)
		if len(got) != 2 || got[0].Missed != 3 || got[0].Gap || got[1].Missed != 0 {
			t.Fatalf("a member gets %+v", got)
		}
		w.leave()
		if loss := b.records()[0].Shards[0].Loss; loss != (Loss{Missed: 3}) {
			t.Fatalf("the record has the loss %+v", loss)
		}
		w = next.join(jobs)
	}
	w.work()
	w.leave()
	if loss := b.records()[0].Shards[0].Loss; loss != (Loss{}) {
		t.Errorf("after the confirmation the record has the loss %+v", loss)
	}
	if want := []Report{{Group: "g", Losses: readers.Losses{Missed: 3}}}; !slices.Equal(a.reports, want) || len(b.reports) > 0 {
		t.Errorf("the reports are %+v and %+v", a.reports, b.reports)
	}
}

func TestEachShardShowsALossAsOneGap(t *testing.T) {
	s, a, _ := newSite(t)
	w := a.join(Options{Share: true, Window: MaxWindow})
	a.send("1")
	w.work()
	a.lose(3)
	a.send(numbered(20 * SharedShards)...)
	gaps := map[int]int{}
	for _, m := range w.Take(s.now, nil) {
		shard := ShardOf(&m, SharedShards)
		if gaps[shard]++; m.Gap != (gaps[shard] == 1) || m.Missed > 0 {
			t.Fatalf("job %d of shard %d has a gap: %t, and %d missed", gaps[shard], shard, m.Gap, m.Missed)
		}
	}
	if len(gaps) != SharedShards || w.State().Lost != (readers.Losses{Missed: 3}) {
		t.Errorf("%d shards have jobs, and the member is %+v", len(gaps), w.State())
	}
}

func TestTheChangesOfOneValueLieInOneShard(t *testing.T) {
	s, a, _ := newSite(t)
	w := a.join(Options{Share: true, Window: MaxWindow})
	for i, text := range numbered(40) {
		s.version++
		a.publish(wire.Head{Topic: []string{"x", "y", "z", "w"}[i%4], Version: s.version}, text)
	}
	s.settle()
	shards := map[int]bool{}
	last := map[string]string{}
	got := w.Take(s.now, nil)
	for _, m := range got {
		shards[ShardOf(&m, SharedShards)] = true
		if string(m.Text) < last[m.Topic] {
			t.Fatalf("%s follows %s in %s", m.Text, last[m.Topic], m.Topic)
		}
		last[m.Topic] = string(m.Text)
	}
	if len(got) != 40 || len(shards) < 2 || len(shards) > 4 {
		t.Errorf("%d changes lie in the shards %v", len(got), shards)
	}
}

func TestAHolderPassesOverWhatTheOtherSideHasDone(t *testing.T) {
	s, a, b := newSite(t)
	first, other := a.join(Options{}), b.join(Options{})
	s.isCut = true
	s.wait(20 * time.Second)
	b.send("1", "2", "3")
	s.want(other.take(), "1", "2", "3")
	other.confirm(2)
	other.leave()
	s.wait(5 * time.Second)
	s.isCut = false
	s.settle()
	s.want(first.take()) // late events rest, until the record may have come
	s.wait(restFor)
	s.want(first.work(), "3")
}

func TestAShardThatOpensJustAfterLateEventsRestsToo(t *testing.T) {
	s, a, b := newSite(t)
	a.join(Options{}).leave()
	s.isCut = true
	b.send("1")
	s.wait(5 * time.Second)
	s.isCut = false
	w := a.join(Options{})
	s.want(w.take())
	s.wait(restFor - time.Second)
	s.want(w.take(), "1")
}

func TestTheBoardDoesNotWaitAtAHoleAmongTheEvents(t *testing.T) {
	s, a, b := newSite(t)
	a.join(Options{})
	b.send("1")
	s.isCut = true
	b.send("lost")
	b.posts = append(b.posts, outbox.Post{Topic: startTopic(Key("g"), "other"), Text: a.groups[Key("g")].starts.current.text()})
	s.settle()
	a.log.Receive(b.self, b.self.Last())
	if s.settle(); len(a.groups[Key("g")].starts.all) != 2 {
		t.Errorf("the board has %d starts, and the table %d", len(a.groups[Key("g")].starts.all), a.starts())
	}
}

func TestTheDisksTakeARecordAtOnceOnlyIfItMatters(t *testing.T) {
	s, a, _ := newSite(t)
	w := a.join(Options{})
	a.send("1")
	w.take()
	s.wait(2 * time.Second)
	for _, step := range []struct {
		name        string
		do          func()
		all, urgent int
	}{
		{"a first attempt", func() { w.Attempt(s.now) }, 1, 0},
		{"a second attempt", func() { w.Attempt(s.now) }, 1, 1},
		{"its withdrawal", w.Withdraw, 1, 0},
		{"that of the first", w.Withdraw, 1, 0},
		{"that of none", w.Withdraw, 0, 0},
		{"a release", w.Leave, 1, 1},
	} {
		all, urgent := a.saves(func() {
			step.do()
			s.settle()
		})
		if all != step.all || urgent != step.urgent {
			t.Errorf("%s sets %d records, of which %d are urgent", step.name, all, urgent)
		}
	}
}

func TestProgressReachesTheDisksAsOftenAsTheMemberAsks(t *testing.T) {
	for o, want := range map[*Options]int{{}: 0, {SaveEvery: 5 * time.Second}: 4, {SaveEvery: time.Second, Temporary: true}: 0} {
		s, a, _ := newSite(t)
		w := a.join(*o)
		s.wait(10 * time.Second)
		all, urgent := a.saves(func() {
			for range 20 {
				a.send("job")
				w.work()
				s.wait(time.Second - 1)
				s.wait(1)
			}
		})
		if all != 20 || urgent != want {
			t.Errorf("%+v sets %d records, of which %d are urgent", *o, all, urgent)
		}
	}
}

func TestABusyShardIsSavedSoonerButNotAllTheTime(t *testing.T) {
	s, a, _ := newSite(t)
	w := a.join(Options{Window: saveAfter})
	s.wait(2 * time.Second)
	a.send("first")
	w.work()
	jobs := func(count int, pause time.Duration) int {
		all, _ := a.saves(func() {
			a.send(numbered(count)...)
			w.work()
			s.wait(pause)
		})
		return all
	}
	got := []int{jobs(saveAfter-1, 2*saveGap), jobs(1, 0), jobs(saveAfter, saveGap-1), jobs(0, 1)}
	if !slices.Equal(got, []int{0, 1, 0, 1}) {
		t.Errorf("the steps set %v records", got)
	}
}

func TestAnIdleShardIsSavedOnceAMinuteIfItMovesAndOnceAnHourAnyway(t *testing.T) {
	s, a, b := newSite(t)
	a.join(Options{Topics: []string{"orders"}})
	a.muted = true
	s.wait(3 * lookEvery)
	a.sets = 0
	for range 30 {
		b.send("for nobody")
		s.wait(lookEvery / 10)
	}
	moving := a.sets
	s.wait(2 * lookEvery)
	a.sets = 0
	if s.wait(refreshEvery); moving != 3 || a.sets != 1 {
		t.Errorf("it is saved %d times in three minutes, and %d times in an hour of rest", moving, a.sets)
	}
}

func TestTheRecordOfAFormerHolderIsRemovedOnceTheDisksHaveANewerOne(t *testing.T) {
	s, a, b := newSite(t)
	a.join(Options{}).leave()
	w := b.join(Options{})
	var counts []int
	for _, pause := range []time.Duration{removeAfter - 5*time.Second, 5 * time.Second} {
		s.wait(pause)
		a.send("job")
		w.work()
		s.wait(time.Second)
		counts = append(counts, len(a.records()[0].Topics))
	}
	w.leave()
	if s.want(a.join(Options{}).work()); !slices.Equal(counts, []int{3, 2}) {
		t.Errorf("the group has %v records", counts)
	}
}

func TestAShardWaitsAWhileForItsLastRecord(t *testing.T) {
	for busyFor, repeated := range map[time.Duration][]string{releaseWithin - time.Second/10: nil, releaseWithin + time.Second: {"1"}} {
		s, a, b := newSite(t)
		first, next := a.join(Options{}), b.join(Options{})
		a.refusal = outbox.ErrBusy
		a.send("1")
		first.work()
		first.Leave()
		s.wait(busyFor)
		a.refusal = nil
		s.wait(time.Second)
		s.want(next.work(), repeated...)
		if !errors.Is(first.State().Err, ErrLeft) || len(a.reports) > 0 {
			t.Errorf("the first is %+v, with the reports %v", first.State(), a.reports)
		}
	}
}

func TestOnlyAConfirmationOfSomethingIsASign(t *testing.T) {
	s, a, _ := newSite(t)
	w := a.join(Options{Patience: 5 * time.Second})
	a.send("1")
	for range 6 {
		w.confirm(1) // it has taken nothing
		s.wait(time.Second)
	}
	if w.leave(); !errors.Is(w.State().Err, ErrSilent) {
		t.Errorf("it is %+v", w.State())
	}
}
