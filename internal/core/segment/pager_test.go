package segment

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/wire"
	"hearsay/internal/testkit"
)

// pagedLog is a folder with indexes, and what was saved in it.
type pagedLog struct {
	*Saver
	t              *testing.T
	rng            *rand.Rand
	files, indexes *fakeDisk
	now            time.Time
	saved          map[wire.Origin][]Record // by number
	restored       map[string]bool          // the keys and bodies that the last start has handed over
}

const (
	pagedOrigins = 4
	pagedEach    = 600
)

// newPagedLog saves the messages of origins that follow each other in time: in pieces of any order and direction, some twice.
func newPagedLog(t *testing.T, seed uint64) *pagedLog {
	l := &pagedLog{t: t, rng: rand.New(rand.NewPCG(seed, 1)), files: newFakeDisk(), indexes: newFakeDisk(), now: savedDay, saved: map[wire.Origin][]Record{}}
	l.start()
	var pieces [][]Record
	for i := range pagedOrigins {
		origin := wire.NewOrigin(savedOrigin.ID(), uint64(i+1))
		for n := range pagedEach {
			at := savedDay.Add(time.Duration(i*pagedEach+n)*time.Second - time.Hour)
			r := Record{Origin: origin, Name: "anna", Seq: uint64(n + 1), Published: at, Before: at.Add(-time.Second)}
			r.Body = fmt.Appendf(nil, "@busy/%d ~ text", n%7)
			if n%200 == 50 {
				r.Body = fmt.Appendf(nil, "@rare%%20one/%d/%d $keep=1 ~ text", i, n)
			}
			if n%100 == 99 {
				r.Key = fmt.Sprint(i, "-", n)
			}
			l.saved[origin] = append(l.saved[origin], r)
		}
		pieces = slices.AppendSeq(pieces, slices.Chunk(slices.Clone(l.saved[origin]), 1+l.rng.IntN(40)))
	}
	pieces = append(pieces, pieces[:len(pieces)/10]...)
	l.rng.Shuffle(len(pieces), func(i, j int) { pieces[i], pieces[j] = pieces[j], pieces[i] })
	for _, piece := range pieces {
		if l.rng.IntN(3) == 0 {
			slices.Reverse(piece)
		}
		for i := range piece {
			l.Add(AppendRecord(nil, &piece[i]))
		}
		l.step()
	}
	l.start()
	return l
}

func (l *pagedLog) step() {
	if err := l.Step(l.now, true); err != nil {
		l.t.Fatal(err)
	}
}

func (l *pagedLog) start() {
	l.now = l.now.Add(time.Second)
	l.restored = map[string]bool{}
	cfg := LogConfig{Retain: savedWeek, Bytes: 1 << 30, Indexes: l.indexes, Keys: [keyKinds]int{100, 100}, BlockBytes: 256}
	var err error
	l.Saver, err = OpenLog(l.files, cfg, l.now, l.rng, func(r *Record) {
		l.restored[r.Key] = true
		l.restored[string(r.Body)] = true
	})
	if err != nil {
		l.t.Fatal(err)
	}
}

// release does what the files of values do, and starts again.
func (l *pagedLog) release() {
	l.Release(l.Pinned())
	l.step()
	l.files.read = 0
	l.start()
}

// pagedReader is a Sink that checks the order of the numbers.
type pagedReader struct {
	log      *pagedLog
	backward bool
	asked    []wire.Origin
	next     map[wire.Origin]uint64
	times    []int64
}

func (p *pagedReader) Expect(int, int)                  {}
func (p *pagedReader) Full() bool                       { return true }
func (p *pagedReader) Stop(want int, _ uint64, _ int64) { p.next[p.asked[want]] = 0 }

func (p *pagedReader) Pass(want int, r Run) {
	from, next := r.First, r.Last+1
	if p.backward {
		from, next = r.Last, r.First-1
	}
	if due := p.next[p.asked[want]]; from != due {
		p.log.t.Fatalf("%d comes in place of %d", from, due)
	}
	p.next[p.asked[want]] = next
}

func (p *pagedReader) Message(want int, r *Record, _ bool) {
	p.Pass(want, runOf(r))
	if saved := p.log.saved[r.Origin][r.Seq-1]; !bytes.Equal(r.Body, saved.Body) || !r.Published.Equal(saved.Published) {
		p.log.t.Fatalf("got %+v, want %+v", r, saved)
	}
	p.times = append(p.times, r.Published.UnixNano())
}

// read returns the times of the messages that it gets, as a cursor of the log would read them.
func (l *pagedLog) read(q Query, since int64) []int64 {
	p := &pagedReader{log: l, backward: q.Backward, next: map[wire.Origin]uint64{}}
	for origin := range l.saved {
		p.next[origin] = map[bool]uint64{false: 1, true: pagedEach}[q.Backward]
	}
	q.Horizon = math.MaxInt64
	q.Until = cmp.Or(q.Until, math.MaxInt64)
	for pager := NewPager(l.files, l.indexes); ; {
		if q.Wants = p.wants(since); len(q.Wants) == 0 {
			return p.times
		}
		if bad := pager.Page(&q, p).Bad; bad != nil {
			l.Recheck(bad)
			l.step()
		}
	}
}

func (p *pagedReader) wants(since int64) (wants []Want) {
	parts := map[wire.Origin][]*Part{}
	for _, x := range p.log.Saver.Catalog().Extents {
		x.AddTo(parts)
	}
	p.asked = nil
	for _, origin := range slices.Sorted(maps.Keys(parts)) {
		stock := Stock{}.Update(parts[origin], nil, math.MinInt64)
		runs := stock.From(p.next[origin])
		if p.next[origin] == 0 || len(runs) == 0 {
			continue
		}
		p.next[origin] = max(p.next[origin], runs[0].First)
		w := Want{Stock: stock, From: p.next[origin], To: runs[0].Last, Since: since, Ends: runs[len(runs)-1].Newest, Continues: len(runs) > 1}
		if p.backward {
			w.To = 1
			w.Ends = math.MaxInt64
		}
		p.asked = append(p.asked, origin)
		wants = append(wants, w)
	}
	return wants
}

func (l *pagedLog) wantInOrder(times []int64, count int) {
	l.t.Helper()
	if len(times) != count || !slices.IsSorted(times) {
		l.t.Fatalf("%d messages of %d, in order: %v", len(times), count, slices.IsSorted(times))
	}
}

// timeOfMessage is when the message with an index among all was published.
func timeOfMessage(i int) int64 {
	return savedDay.Add(time.Duration(i)*time.Second - time.Hour).UnixNano()
}

func TestPagesHaveEachMessageOnceAndTheRunsOfAMachineInOrder(t *testing.T) {
	testkit.Slow(t)
	const all = pagedOrigins * pagedEach
	for seed := range seeds(10) {
		l := newPagedLog(t, seed)
		l.release()
		l.wantInOrder(l.read(Query{}, math.MinInt64), all)
		if got := len(l.read(Query{Backward: true}, math.MinInt64)); got != all {
			t.Fatalf("seed %d: %d messages backward", seed, got)
		}
		first := l.rng.IntN(all)
		last := first + l.rng.IntN(all-first)
		l.wantInOrder(l.read(Query{Until: timeOfMessage(last)}, timeOfMessage(first)), last-first+1)

		survey, err := OpenSurvey(l.files, l.indexes)
		if err != nil {
			t.Fatal(err)
		}
		var times []int64
		for r := range survey.Messages(timeOfMessage(first), timeOfMessage(last)) {
			times = append(times, r.Published.UnixNano())
		}
		l.wantInOrder(times, last-first+1)
	}
}

func TestAStartASeekAndARareTopicReadLittle(t *testing.T) {
	l := newPagedLog(t, 1)
	wantLittle := func(what string, share int64) {
		if read, all := int64(l.files.read), l.Status().Bytes; read > all/share {
			t.Errorf("%s reads %d of %d bytes", what, read, all)
		}
		l.files.read = 0
	}
	l.release()
	wantLittle("the start", 2)
	l.wantInOrder(l.read(Query{Until: timeOfMessage(1001)}, timeOfMessage(1000)), 2)
	wantLittle("a seek", 50)
	filter, _ := wire.ParseFilter("rare one/+/#")
	got := l.read(Query{Filters: []wire.Filter{filter}}, math.MinInt64)
	wantLittle("a rare topic", 10)
	for i := 50; i < pagedOrigins*pagedEach; i += 200 {
		if !slices.Contains(got, timeOfMessage(i)) {
			t.Errorf("message %d is passed over", i)
		}
	}
}

func TestTheStartRestoresIDsAndTheValuesThatAreNotReleased(t *testing.T) {
	l := newPagedLog(t, 2)
	lacks := func() (keys, values int) {
		for _, r := range slices.Concat(slices.Collect(maps.Values(l.saved))...) {
			if !l.restored[r.Key] {
				keys++
			}
			if MayKeep(r.Body) && !l.restored[string(r.Body)] {
				values++
			}
		}
		return keys, values
	}
	if keys, values := lacks(); keys+values > 0 {
		t.Errorf("it lacks %d ids and %d values", keys, values)
	}
	l.release()
	if keys, values := lacks(); keys > 0 || values == 0 {
		t.Errorf("after the release it lacks %d ids and %d values", keys, values)
	}
	l.RestoreValues(func(r *Record) { l.restored[string(r.Body)] = true })
	if _, values := lacks(); values > 0 {
		t.Errorf("without their files it lacks %d values", values)
	}
}

func TestNoIndexCostsAMessage(t *testing.T) {
	for seed := range seeds(12) {
		l := newPagedLog(t, seed)
		l.release()
		var other []byte
		for _, name := range slices.Sorted(maps.Keys(l.indexes.files)) {
			file := l.indexes.files[name]
			switch kind := l.rng.IntN(4); {
			case len(file.data) == 0:
			case kind == 0:
				delete(l.indexes.files, name)
			case kind == 1:
				file.data = file.data[:l.rng.IntN(len(file.data))]
			case kind == 2:
				file.data[l.rng.IntN(len(file.data))] ^= 1 << l.rng.IntN(8)
			default:
				file.data, other = other, file.data
			}
		}
		if seed%2 == 0 {
			l.start()
		}
		l.wantInOrder(l.read(Query{}, math.MinInt64), pagedOrigins*pagedEach)
		if damaged := l.Status().DamagedBytes; damaged > 0 || l.Found().NewDamage {
			t.Errorf("seed %d: %d bytes count as damaged", seed, damaged)
		}
	}
}

func TestOldDamageCostsOnlyItsRecord(t *testing.T) {
	l := newPagedLog(t, 3)
	l.release()
	for _, file := range l.files.files {
		file.data = bytes.ReplaceAll(file.data, []byte("one/2/250"), []byte("One/2/250"))
	}
	pager := NewPager(l.files, l.indexes)
	if !slices.ContainsFunc(l.Saver.Catalog().Extents, func(x *Extent) bool { return !pager.Verify(x) }) {
		t.Error("Verify finds nothing")
	}
	l.wantInOrder(l.read(Query{}, math.MinInt64), pagedOrigins*pagedEach-1)
	if l.Status().DamagedBytes == 0 {
		t.Error("the status has no damage")
	}
	if l.start(); !l.Found().NewDamage {
		t.Error("the next start believes the index")
	}
}

func TestMessagesThatAreCopiedStayInTheCatalog(t *testing.T) {
	s, err := OpenLog(newFakeDisk(), LogConfig{Retain: savedWeek, Bytes: 1 << 20, Indexes: newFakeDisk()}, savedDay, rand.New(rand.NewPCG(1, 1)), nil)
	if err != nil {
		t.Fatal(err)
	}
	r := saverRun{Saver: s, t: t, now: savedDay}
	const newest = 20_000
	for seq := uint64(newest); seq > 0; seq-- { // one live message, and then a catch-up of old ones
		record := savedMessage(newest-seq, savedDay.Add(-time.Duration(seq)*time.Second))
		if seq == newest {
			record = savedMessage(newest, savedDay)
		}
		r.Add(AppendRecord(nil, record))
		if seq%100 > 0 {
			continue
		}
		r.commit(1, 0)
		parts := map[wire.Origin][]*Part{}
		for _, x := range s.Catalog().Extents {
			x.AddTo(parts)
		}
		if len(parts) > 0 && !(Stock{}).Update(parts[savedOrigin], nil, math.MinInt64).Has(newest) {
			t.Fatalf("the newest message has left the catalog at segment %d", s.firstNumber())
		}
	}
	if s.firstNumber() == 1 {
		t.Fatal("nothing was copied")
	}
}
