package segment

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"pgregory.net/rapid"

	"hearsay/peer/wire"
)

// failer is a test, or a case of a property.
type failer interface{ Fatalf(string, ...any) }

// smallLog is a folder with indexes whose segments have about a dozen messages.
type smallLog struct {
	*Saver
	t              failer
	cfg            LogConfig
	files, indexes *fakeDisk
	now            time.Time
	saved          map[wire.Origin][]Record // by number
	restored       []Record
}

func newSmallLog(t failer) *smallLog {
	l := &smallLog{t: t, files: newFakeDisk(), indexes: newFakeDisk(), now: savedDay, saved: map[wire.Origin][]Record{}}
	l.cfg = LogConfig{Retain: savedWeek, Bytes: 1 << 20, BlockBytes: 32}
	l.start()
	return l
}

func (l *smallLog) start() {
	l.cfg.Indexes = l.indexes
	l.restored = nil
	var err error
	l.Saver, err = OpenLog(l.files, l.cfg, l.now, rand.New(rand.NewPCG(1, uint64(l.files.syncs))), func(r *Record) { l.restored = append(l.restored, *r) })
	if err != nil {
		l.t.Fatalf("%v", err)
	}
}

func (l *smallLog) step() {
	if err := l.Step(l.now, true); err != nil {
		l.t.Fatalf("%v", err)
	}
}

func smallOrigin(i int) wire.Origin { return wire.NewOrigin(savedOrigin.ID(), uint64(i+1)) }

// next returns the next message of an origin, which is published after a pause.
func (l *smallLog) next(origin wire.Origin, pause time.Duration, topic string) *Record {
	before := l.now
	if list := l.saved[origin]; len(list) > 0 {
		before = list[len(list)-1].Published
	}
	l.now = l.now.Add(pause)
	r := Record{Origin: origin, Name: "anna", Seq: uint64(len(l.saved[origin]) + 1), Published: l.now, Before: before}
	r.Body = fmt.Appendf(topicBody(topic), "%0100d", r.Seq)
	l.saved[origin] = append(l.saved[origin], r)
	return &l.saved[origin][r.Seq-1]
}

// fill saves so many messages of one origin, a second apart.
func (l *smallLog) fill(count int, change func(*Record)) {
	for range count {
		r := l.next(smallOrigin(0), time.Second, "a")
		if change != nil {
			change(r)
		}
		l.Add(AppendRecord(nil, r))
		l.step()
	}
	l.now = l.now.Add(time.Second)
}

// scatter saves messages of some origins in any order. Some are saved twice, and some never. It returns those that are saved.
func (l *smallLog) scatter(t *rapid.T) map[wire.Origin]map[uint64]bool {
	var pieces [][]Record
	for range rapid.IntRange(4, 14).Draw(t, "pieces") {
		origin := smallOrigin(rapid.IntRange(0, 2).Draw(t, "origin"))
		topic := rapid.SampledFrom([]string{"a/x", "b"}).Draw(t, "topic")
		pause := rapid.SampledFrom([]time.Duration{time.Second, 0}).Draw(t, "pause")
		var piece []Record
		for range rapid.IntRange(1, 8).Draw(t, "messages") {
			piece = append(piece, *l.next(origin, pause, topic))
		}
		if rapid.Bool().Draw(t, "newest first") {
			slices.Reverse(piece)
		}
		for range rapid.SampledFrom([]int{1, 1, 1, 2, 0}).Draw(t, "copies") {
			pieces = append(pieces, piece)
		}
	}
	has := map[wire.Origin]map[uint64]bool{smallOrigin(0): {}, smallOrigin(1): {}, smallOrigin(2): {}}
	for _, piece := range rapid.Permutation(pieces).Draw(t, "order") {
		for _, r := range piece {
			l.Add(AppendRecord(nil, &r))
			has[r.Origin][r.Seq] = true
		}
		l.step()
	}
	l.now = l.now.Add(time.Second)
	return has
}

func (l *smallLog) stocks() map[wire.Origin]Stock {
	parts := map[wire.Origin][]*Part{}
	for _, x := range CatalogOf(l.Saver).Extents {
		x.AddTo(parts)
	}
	stocks := map[wire.Origin]Stock{}
	for origin, list := range parts {
		stocks[origin] = Stock{}.Update(list, nil, math.MinInt64)
	}
	return stocks
}

// describe is all that a saver and its readers know of the segments.
func (l *smallLog) describe() string {
	c := CatalogOf(l.Saver)
	text := fmt.Sprintln(c.Weight, c.Limit, c.Horizon, c.Halfway, c.FilledSince(3000))
	for _, s := range l.segments {
		x := s.extent
		table, err := x.readTable(l.indexes, true)
		keyed := table.keyed
		if x.table == nil {
			keyed, _ = x.readKeyed(l.indexes)
		}
		var weight int64
		for _, part := range s.ages {
			weight += part.weight
		}
		ages := []int64{weight, s.ages.oldest()} // how messages of one time are divided may differ
		text += fmt.Sprintln(x.File, x.Weight, x.keys, s.weight, s.Torn, s.values, s.newest.UnixNano(), ages, table.blocks, table.runs, table.topics, keyed, err)
		for _, p := range x.Parts {
			text += fmt.Sprintln(p.Origin, p.Name, p.Runs)
		}
	}
	return text
}

// The clock may be wrong while the segments are written, and at the next start.
func TestAStartLearnsTheSameFromIndexesAsFromSegments(t *testing.T) {
	anyError := rapid.SampledFrom([]time.Duration{0, -time.Hour, time.Hour})
	rapid.Check(t, func(t *rapid.T) {
		l := newSmallLog(t)
		l.cfg.Bytes = 1 << 15
		l.fill(3, func(r *Record) { r.Key = strings.Repeat("\x00", int(r.Seq%2)) + "key" })
		l.now = l.now.Add(anyError.Draw(t, "first error"))
		l.start()
		l.scatter(t)
		l.fill(1, nil)
		l.now = l.now.Add(anyError.Draw(t, "second error"))
		l.start()
		byIndexes := l.describe()
		read := firstChecked(l.segments, l.cfg.BlockBytes)
		for i, x := range CatalogOf(l.Saver).Extents {
			if i > 0 && x.Unread != (i < read) { // the first has no index if its end was dated back
				t.Fatalf("segment %d of %d is unread: %t", i, len(l.segments), x.Unread)
			}
		}
		l.indexes = newFakeDisk()
		if l.start(); l.describe() != byIndexes {
			t.Fatalf("the indexes say\n%s\nand the segments\n%s", byIndexes, l.describe())
		}
	})
}

// pageSink keeps what a reader of pages gets.
type pageSink struct {
	t        failer
	log      *smallLog
	query    *Query
	asked    []wire.Origin
	next     map[wire.Origin]uint64 // 0 once the origin has ended
	expected int
	got      []pagedMessage
}

type pagedMessage struct {
	Record
	early bool
}

func (s *pageSink) Expect(messages, _ int) { s.expected = messages }
func (s *pageSink) Full() bool             { return true }

func (s *pageSink) Stop(want int, seq uint64, _ int64) {
	if origin := s.asked[want]; seq != s.next[origin] {
		s.t.Fatalf("it stops at %d, and has come to %d", seq, s.next[origin])
	}
	s.next[s.asked[want]] = 0
}

func (s *pageSink) Pass(want int, r Run) {
	origin := s.asked[want]
	if r.First != s.next[origin] || r.Last > s.query.Wants[want].To {
		s.t.Fatalf("%+v comes in place of %d", r, s.next[origin])
	}
	s.next[origin] = r.Last + 1
}

func (s *pageSink) Message(want int, r *Record, early bool) {
	s.Pass(want, runOf(r))
	saved := s.log.saved[r.Origin][r.Seq-1]
	if s.expected--; s.expected < 0 || !bytes.Equal(r.Body, saved.Body) || !r.Published.Equal(saved.Published) || r.Published.UnixNano() > s.query.Horizon {
		s.t.Fatalf("it gets %+v, want %+v", r, saved)
	}
	s.got = append(s.got, pagedMessage{saved, early})
}

// ask makes the query want the next run of each origin.
func (s *pageSink) ask(stocks map[wire.Origin]Stock, since int64) bool {
	s.asked = nil
	s.query.Wants = nil
	for _, origin := range slices.Sorted(maps.Keys(stocks)) {
		if runs := stocks[origin].From(s.next[origin]); s.next[origin] > 0 && len(runs) > 0 {
			s.next[origin] = max(s.next[origin], runs[0].First)
			s.asked = append(s.asked, origin)
			w := Want{Stock: stocks[origin], From: s.next[origin], To: runs[0].Last, Since: since, Ends: runs[len(runs)-1].Newest, Continues: len(runs) > 1}
			s.query.Wants = append(s.query.Wants, w)
		}
	}
	return len(s.asked) > 0
}

func (l *smallLog) anyTime(t *rapid.T, label string) int64 {
	return savedDay.Add(time.Duration(rapid.IntRange(0, int(l.now.Sub(savedDay).Seconds())).Draw(t, label)) * time.Second).UnixNano()
}

// due lists the saved messages between two times, by origin and number.
func (l *smallLog) due(has map[wire.Origin]map[uint64]bool, since, until int64) (list []Record) {
	for _, origin := range slices.Sorted(maps.Keys(has)) {
		for _, r := range l.saved[origin] {
			if at := r.Published.UnixNano(); has[origin][r.Seq] && since <= at && at <= until {
				list = append(list, r)
			}
		}
	}
	return list
}

func idsOf(list []Record, topic string) (ids []string) {
	slices.SortStableFunc(list, func(a, b Record) int { return cmp.Compare(a.Origin, b.Origin) })
	for _, r := range list {
		if bytes.HasPrefix(r.Body, []byte("@"+topic)) {
			ids = append(ids, fmt.Sprint(r.Origin[wire.IDLen:], ":", r.Seq))
		}
	}
	return ids
}

func TestPagesHaveEachWantedMessageOnceAndSayWhatIsStillToCome(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		l := newSmallLog(t)
		l.cfg.BlockBytes = rapid.SampledFrom([]int{32, 512}).Draw(t, "block")
		l.start()
		has := l.scatter(t)
		l.start()
		pager := NewPager(l.files, l.indexes)
		for range 3 {
			since, until := l.anyTime(t, "since"), l.now.UnixNano()-l.anyTime(t, "until, backward")+savedDay.UnixNano()
			q := Query{Until: until, Horizon: l.anyTime(t, "horizon")}
			topic := rapid.SampledFrom([]string{"", "a/", "b"}).Draw(t, "topic")
			if filter, err := wire.ParseFilter(strings.Replace(topic, "/", "/+", 1)); err == nil {
				q.Filters = []wire.Filter{filter}
			}
			sink := &pageSink{t: t, log: l, query: &q, next: map[wire.Origin]uint64{smallOrigin(0): 1, smallOrigin(1): 1, smallOrigin(2): 1}}
			for pages := 0; sink.ask(l.stocks(), since); pages++ {
				outcome := pager.Page(&q, sink)
				for i, w := range q.Wants {
					if next := sink.next[sink.asked[i]]; next > 0 && next <= w.To && l.saved[sink.asked[i]][next-1].Published.UnixNano() < outcome.Next {
						t.Fatalf("message %d is left, and older than %d", next, outcome.Next)
					}
				}
				if outcome.Bad != nil || pages > 500 {
					t.Fatalf("page %d ends with %+v", pages, outcome)
				}
				if outcome.Next > q.Horizon {
					q.Horizon = math.MaxInt64
				}
			}
			var got []Record
			for _, m := range sink.got {
				got = append(got, m.Record)
			}
			if got, want := idsOf(got, topic), idsOf(l.due(has, since, until), topic); !slices.Equal(got, want) {
				t.Fatalf("pages have %v, want %v", got, want)
			}
			sink.checkOrder(l.stocks())
		}
	})
}

// checkOrder demands that no message overtakes the end of another origin, nor without its flag any message of a whole one.
func (s *pageSink) checkOrder(stocks map[wire.Origin]Stock) {
	for i, m := range s.got {
		for _, later := range s.got[i+1:] {
			runs := stocks[later.Origin].Runs
			overtakes := later.Published.Before(m.Published) && !m.early && len(runs) == 1
			if overtakes || runs[len(runs)-1].Newest < m.Published.UnixNano() {
				s.t.Fatalf("%+v follows %+v", later, m)
			}
		}
	}
}

func TestASurveyHasEachMessageOnceInTheOrderOfTime(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		l := newSmallLog(t)
		l.Add(AppendRecord(nil, &Record{Note: true, Published: l.now}))
		has := l.scatter(t)
		survey, err := OpenSurvey(l.files, rapid.SampledFrom([]Disk{nil, l.indexes}).Draw(t, "indexes"))
		if err != nil {
			t.Fatal(err)
		}
		if stock, ok := survey.Stocks()[""]; ok {
			t.Fatalf("it takes notes for the messages %v", stock.Runs)
		}
		since := l.anyTime(t, "since")
		until := since + int64(rapid.IntRange(0, 60).Draw(t, "seconds"))*1e9
		var got []Record
		for r := range survey.Messages(since, until) {
			got = append(got, *r)
		}
		sorted := slices.IsSortedFunc(got, func(a, b Record) int { return a.Published.Compare(b.Published) })
		if got, want := idsOf(got, ""), idsOf(l.due(has, since, until), ""); !sorted || !slices.Equal(got, want) {
			t.Fatalf("it has %v, want %v; sorted by time: %t", got, want, sorted)
		}
		for range survey.Messages(since, until) {
			break // the iterator must stop too
		}
	})
}

func TestASurveyBelievesTheIndexesOfOldSegmentsUntilItMeetsDamage(t *testing.T) {
	l := newSmallLog(t)
	l.fill(40, nil)
	padding := &fakeFile{data: make([]byte, checkedBlocks*defaultBlock)} // zeros at its end make the last segment all that a start checks
	last := l.files.files[l.files.names()[len(l.files.names())-1]]
	last.data = append(last.data, padding.data...)
	first := l.files.files[l.files.names()[0]]
	first.data[len(first.data)/2] ^= 1
	survey, err := OpenSurvey(l.files, l.indexes)
	if err != nil {
		t.Fatal(err)
	}
	before, _ := survey.Damage()
	got := len(slices.Collect(survey.Messages(math.MinInt64, math.MaxInt64)))
	if after, _ := survey.Damage(); before != 0 || after == 0 || got != 39 {
		t.Errorf("%d bytes are damaged at first, and %d after %d messages", before, after, got)
	}
}

func TestTheCatalogSaysHowFarItsLimitReachesBack(t *testing.T) {
	l := newSmallLog(t)
	l.fill(100, nil)
	each := int64(len(l.saved[smallOrigin(0)][0].Body) + Overhead)
	ago := func(at int64) int64 { return int64(l.now.Sub(time.Unix(0, at)).Seconds()) } // as many messages
	if c := CatalogOf(l.Saver); c.Horizon != math.MinInt64 || c.FilledSince(c.Weight+1) != math.MinInt64 || c.Weight < 100*each || c.Weight > 110*each {
		t.Errorf("with room to spare it has %+v", c)
	}
	SetLimit(l.Saver, 60*each)
	l.step()
	c := CatalogOf(l.Saver)
	const segment = 12 // messages. The open one has no ages yet
	for what, got := range map[string][2]int64{"horizon": {ago(c.Horizon), 60}, "halfway": {ago(c.Halfway), 30}, "filled": {ago(c.FilledSince(40*each)) + segment, 40}} {
		if got[0] < got[1] || got[0] > got[1]+segment {
			t.Errorf("%s: %d messages back, want %d", what, got[0], got[1])
		}
	}
	SetLimit(l.Saver, 60*each)
	if l.step(); CatalogOf(l.Saver) != c || c.Limit != 60*each {
		t.Error("the catalog changes for nothing")
	}
	l.Add(AppendRecord(nil, &Record{Note: true, Published: l.now}))
	if l.step(); CatalogOf(l.Saver) != c {
		t.Error("a note changes the catalog")
	}
	l.Add(AppendRecord(nil, l.next(smallOrigin(1), 0, "a")))
	l.step()
	if next := CatalogOf(l.Saver); next == c || next.Horizon < c.Horizon || next.Halfway < c.Halfway {
		t.Errorf("after %+v comes %+v", c, next)
	}
	if files := len(l.indexes.files); files > len(c.Extents)+1 || len(c.Extents) > 10 {
		t.Errorf("%d indexes are left for %d segments", files, len(c.Extents))
	}
}

func TestAStartLeavesOutExactlyWhatHasExpired(t *testing.T) {
	for _, expired := range []uint64{0, 1, 20, 59, 60} {
		l := newSmallLog(t)
		l.fill(60, nil)
		l.indexes.files["00000099-0000000000000000.v1.idx0"] = new(fakeFile)
		l.indexes.files["notes.txt"] = new(fakeFile)
		l.now = savedDay.Add(savedWeek + time.Duration(expired+1)*time.Second)
		l.start()
		c := CatalogOf(l.Saver)
		kept := l.stocks()[smallOrigin(0)].Update(nil, nil, l.catalog.since)
		if c.Expired != int(expired) || c.Gone[smallOrigin(0)].Last != expired || kept.Count(1, 60) != 60-expired {
			t.Errorf("%d have expired, and it says %d and %v, and keeps %v", expired, c.Expired, c.Gone, kept.Runs)
		}
		if l.indexes.files["notes.txt"] == nil || l.indexes.files["00000099-0000000000000000.v1.idx0"] != nil {
			t.Error("it deletes a foreign file, or keeps a stale index")
		}
		if l.fill(1, nil); CatalogOf(l.Saver).Expired != 0 || CatalogOf(l.Saver).Gone != nil {
			t.Error("a later catalog has the counts of the start")
		}
		l.cfg.Retain *= 2
		if l.start(); l.stocks()[smallOrigin(0)].Count(1, 61) != 61 {
			t.Errorf("with a longer retention it has %v", l.stocks())
		}
		for range 2 {
			l.now = l.now.Add(2 * l.cfg.Retain)
			l.step()
		}
		if left := CatalogOf(l.Saver).Extents; len(left) > 0 || len(l.indexes.files) > 1 {
			t.Errorf("%d segments and %d other files outlast the retention", len(left), len(l.indexes.files))
		}
	}
}

func TestAStartRestoresTheNewestIDsOfEachKindAndFewOthers(t *testing.T) {
	l := newSmallLog(t)
	l.fill(200, func(r *Record) { r.Key = fmt.Sprint([]string{"sender", "\x00import"}[r.Seq/100%2], r.Seq) })
	for _, keys := range [][keyKinds]int{{30, 0}, {0, 60}, {1, 1}} {
		l.cfg.Keys = keys
		l.start()
		var has [keyKinds][]uint64
		for _, r := range l.restored {
			has[keyKind(r.Key)] = append(has[keyKind(r.Key)], r.Seq)
		}
		for kind, newest := range [keyKinds]uint64{99, 199} {
			for seq := newest; seq > newest-uint64(keys[kind]); seq-- {
				if !slices.Contains(has[kind], seq) {
					t.Errorf("with room for %v it lacks the id of message %d", keys, seq)
				}
			}
			if len(has[kind]) > keys[kind]+36 { // three segments
				t.Errorf("with room for %v it reads %d ids of kind %d", keys, len(has[kind]), kind)
			}
		}
	}
	first := l.files.files[l.files.names()[0]]
	first.data[len(first.data)-1] ^= 1
	l.cfg.Keys = [keyKinds]int{200, 200}
	if l.start(); !l.Found().NewDamage {
		t.Error("damage among the ids is not found")
	}
}

// unreadableDisk fails each read.
type unreadableDisk struct {
	Disk
	err error
}

func (d unreadableDisk) ReadAt(string, []byte, int64) (int, error) { return 0, d.err }

func TestASuspectSegmentIsReadAgainUntilItsStateIsCertain(t *testing.T) {
	for name, c := range map[string]struct {
		fault   func(l *smallLog, name string)
		takes   time.Duration
		lost    bool
		missing int
	}{
		"it is sound":       {fault: func(*smallLog, string) {}},
		"a bit has flipped": {fault: func(l *smallLog, name string) { l.files.files[name].data[200] ^= 1 }, lost: true},
		"it was deleted":    {fault: func(l *smallLog, name string) { delete(l.files.files, name) }, lost: true, missing: 1},
		"it is unreadable":  {fault: func(l *smallLog, _ string) { l.disk = unreadableDisk{l.files, errDisk} }, lost: true, takes: (readTries - 1) * RetryInterval},
		"no descriptors":    {fault: func(l *smallLog, _ string) { l.disk = unreadableDisk{l.files, syscall.EMFILE} }, takes: 10 * RetryInterval},
	} {
		for _, which := range []string{"closed", "open"} {
			l := newSmallLog(t)
			l.fill(15, nil)
			x := CatalogOf(l.Saver).Extents[map[string]int{"open": 1}[which]]
			c.fault(l, x.Name)
			began := l.now
			Recheck(l.Saver, x)
			Recheck(l.Saver, x)
			for l.step(); l.Status().Rechecks == 0; l.step() {
				if !l.Deadline().After(l.now) || l.now.Sub(began) > time.Minute {
					t.Fatalf("%s, %s: at %v the deadline is %v", name, which, l.now, l.Deadline())
				}
				l.now = l.now.Add(RetryInterval / 2)
				if l.now.Sub(began) == 10*RetryInterval {
					l.disk = l.files
				}
			}
			took := l.now.Sub(began)
			l.disk = l.files
			Recheck(l.Saver, x) // it has left the catalog, so this does nothing
			l.fill(1, nil)
			s, has := l.Status(), l.stocks()[smallOrigin(0)]
			if took != c.takes || s.Rechecks != 1 || s.MissingSegments != c.missing || (s.DamagedBytes > 0) != (c.lost && c.missing == 0) {
				t.Errorf("%s, %s: after %v the status is %+v", name, which, took, s)
			}
			if (has.Count(1, 15) < 15) != c.lost || !has.Has(16) {
				t.Errorf("%s, %s: it has %v", name, which, has.Runs)
			}
			for _, x := range CatalogOf(l.Saver).Extents {
				if sound := NewPager(l.files, l.indexes).Verify(x); !sound && !c.lost || sound && x.unreadable {
					t.Errorf("%s, %s: %s is sound: %t", name, which, x.Name, sound)
				}
			}
		}
	}
}

func TestAnIndexThatTheDiskRefusesStaysInMemoryAndIsWrittenLater(t *testing.T) {
	l := newSmallLog(t)
	l.indexes.failAppend = errDisk
	l.fill(15, nil)
	if x := CatalogOf(l.Saver).Extents[0]; l.Status().IndexErrors != 1 || len(l.indexes.files) > 0 || !NewPager(l.files, l.indexes).Verify(x) {
		t.Errorf("the status is %+v, with %d indexes", l.Status(), len(l.indexes.files))
	}
	l.indexes.failAppend = nil
	l.fill(10, nil)
	if x := CatalogOf(l.Saver).Extents[0]; len(l.indexes.files) != 2 || x.table != nil {
		t.Errorf("%d indexes are written", len(l.indexes.files))
	}
}

// A checksum is no proof against a bug of another release.
func TestAnIndexWithWrongNumbersIsRefusedOrHarmless(t *testing.T) {
	l := newSmallLog(t)
	l.fill(15, func(r *Record) { r.Key = "key" })
	segment := l.segments[0]
	at := segment.extent.at
	file := l.indexes.files[indexName(segment.Name)]
	sound := file.data
	for _, bounds := range [][2]int64{{0, at.blocks}, {at.blocks, at.topics}, {at.topics, at.keys}, {at.keys, at.end}} {
		for i := bounds[0] + sectionHead; i < bounds[1]; i++ {
			for _, wrong := range []byte{0, 1, 0x7e, 0xff} {
				file.data = slices.Clone(sound)
				file.data[i] = wrong
				copy(file.data[bounds[0]:], new(numbers(file.data[bounds[0]+sectionHead:bounds[1]])).sealed(segment.id))
				if s, ok := readHead(l.indexes, segment, at.end, shifted(0)); ok {
					wantSaneIndex(t, l.indexes, s.extent)
				}
			}
		}
	}
}

func wantSaneIndex(t *testing.T, indexes Disk, x *Extent) {
	var runs []Run
	var blocks []block
	for _, p := range x.Parts {
		runs = append(runs, p.Runs[0])
	}
	if table, err := x.readTable(indexes, true); err == nil {
		blocks = table.blocks
		for _, r := range slices.Concat(table.runs...) {
			runs = append(runs, r.Run)
			table.topics[r.block].mayHave(math.MaxUint64)
		}
	}
	if keyed, err := x.readKeyed(indexes); err == nil {
		for _, k := range keyed {
			blocks = append(blocks, k.block)
			x.keys[k.kind]++
		}
	}
	badRun := func(r Run) bool { return r.First == 0 || r.Last < r.First || r.Last > wire.MaxSeq }
	badBlock := func(b block) bool { return b.from < 0 || b.to <= b.from || b.to > x.Size }
	if slices.ContainsFunc(runs, badRun) || slices.ContainsFunc(blocks, badBlock) {
		t.Fatalf("it believes the runs %v and the blocks %v", runs, blocks)
	}
}

// countingSink takes pages in any direction. It is full after so many messages.
type countingSink struct {
	room int
	seqs []uint64 // given or passed over
	got  int
}

func (s *countingSink) Expect(int, int)         {}
func (s *countingSink) Stop(int, uint64, int64) {}
func (s *countingSink) Full() bool              { return s.got >= s.room }
func (s *countingSink) Pass(_ int, r Run)       { s.seqs = append(s.seqs, r.Last) }

func (s *countingSink) Message(_ int, r *Record, _ bool) {
	s.got++
	s.seqs = append(s.seqs, r.Seq)
}

func TestAPageEndsWhenItsSinkIsFullOrItHasReadEnough(t *testing.T) {
	l := newSmallLog(t)
	l.fill(100, func(r *Record) { r.Body = append(topicBody(fmt.Sprint("t", r.Seq%10)), r.Body...) })
	stock := l.stocks()[smallOrigin(0)]
	rare, _ := wire.ParseFilter("t0")
	for name, c := range map[string]struct {
		query       Query
		room        int
		least, most int
		reaches     uint64
	}{
		"a small sink":           {room: 3, least: 3, most: 3},
		"a large one":            {room: 99, least: pageReads - 4, most: pageReads - 1},
		"a rare topic":           {query: Query{Filters: []wire.Filter{rare}}, room: 99, least: 10, most: 12, reaches: 100},
		"a rare one, backward":   {query: Query{Filters: []wire.Filter{rare}, Backward: true}, room: 99, least: 10, most: 12, reaches: 1},
		"all beyond its horizon": {query: Query{Horizon: 1}, room: 99},
	} {
		q := c.query
		q.Wants = []Want{{Stock: stock, From: 1, To: 100, Since: math.MinInt64, Ends: math.MaxInt64}}
		if q.Backward {
			q.Wants[0].From, q.Wants[0].To = 100, 1
		}
		q.Horizon = cmp.Or(q.Horizon, math.MaxInt64)
		q.Until = math.MaxInt64
		sink := &countingSink{room: c.room}
		pager := NewPager(l.files, l.indexes)
		outcome := pager.Page(&q, sink)
		ends := outcome.Next == math.MaxInt64 && len(sink.seqs) == 100 && sink.seqs[99] == c.reaches
		if sink.got < c.least || sink.got > c.most || ends != (c.reaches > 0) || len(pager.tables) > cachedTables || pager.sink != nil || len(pager.byOrigin) > 0 {
			t.Errorf("%s: it gets %d of %v, and the page ends with %+v", name, sink.got, sink.seqs, outcome)
		}
	}
}

func TestABlockLeavesOutALongStretchWithoutMessagesAndIsReadInAnyOrder(t *testing.T) {
	l := newSmallLog(t)
	l.cfg.BlockBytes = 2048
	l.start()
	var records []*Record
	for range 6 {
		records = append(records, new(*l.next(smallOrigin(0), time.Second, "a")))
	}
	note := &Record{Note: true, Published: l.now, Body: make([]byte, 3000)}
	for _, r := range []*Record{records[2], records[0], records[1], note, records[5], records[4], records[3]} {
		l.Add(AppendRecord(nil, r))
	}
	l.step()
	l.now = l.now.Add(time.Second)
	l.start()
	sink := &countingSink{room: 99}
	wants := []Want{{Stock: l.stocks()[smallOrigin(0)], From: 1, To: 6, Since: math.MinInt64, Ends: math.MaxInt64}}
	l.files.read = 0
	NewPager(l.files, l.indexes).Page(&Query{Wants: wants, Horizon: math.MaxInt64, Until: math.MaxInt64}, sink)
	if !slices.Equal(sink.seqs, []uint64{1, 2, 3, 4, 5, 6}) || l.files.read > 6*200 {
		t.Errorf("it gets %v, for %d bytes", sink.seqs, l.files.read)
	}
	sink = &countingSink{room: 99}
	wants[0].From, wants[0].To = 5, 2
	l.files.read = 0
	outcome := NewPager(l.files, l.indexes).Page(&Query{Wants: wants, Backward: true, Horizon: math.MaxInt64, Until: math.MaxInt64}, sink)
	if !slices.Equal(sink.seqs, []uint64{5, 4, 3, 2}) || l.files.read > 6*200 || outcome.Bad != nil {
		t.Errorf("backward it gets %v, for %d bytes", sink.seqs, l.files.read)
	}
}

func TestAStartReadsTheNewestSegmentsAndThoseWhoseValuesAreNotReleased(t *testing.T) {
	l := newSmallLog(t)
	want := func(why, pattern string, held uint64) {
		t.Helper()
		l.now = l.now.Add(time.Second)
		l.start()
		got := ""
		for _, x := range CatalogOf(l.Saver).Extents {
			got += map[bool]string{false: "r", true: "-"}[x.Unread]
		}
		if got != pattern || Held(l.Saver) != held {
			t.Errorf("%s: it reads %s, want %s; segment %d is held, want %d", why, got, pattern, Held(l.Saver), held)
		}
	}
	for _, body := range []string{"text", "@a $keep=1 ~", "text", "@b $keep=1 ~", "text", "@c $keep=1 ~"} {
		l.fill(1, func(r *Record) { r.Body = append([]byte(body), make([]byte, 3000)...) }) // a whole segment
	}
	want("at first", "-r-rrr", 4)
	Release(l.Saver, 3)
	l.step()
	want("after too early a release", "-r-rrr", 4)
	Release(l.Saver, 4)
	l.step()
	want("after the release", "----rr", 0)
	restored := 0
	RestoreValues(l.Saver, func(*Record) { restored++ })
	if restored != 2 || Held(l.Saver) != 4 {
		t.Errorf("without the files of values it restores %d, and holds segment %d", restored, Held(l.Saver))
	}
	want("after their loss", "-r-rrr", 4)
}

func TestASegmentThatReadersFailOnTwiceKeepsItsIndexInMemory(t *testing.T) {
	l := newSmallLog(t)
	l.fill(15, nil)
	for _, filed := range []bool{true, false} {
		Recheck(l.Saver, CatalogOf(l.Saver).Extents[0])
		if l.step(); (len(l.indexes.files) == 1) != filed || (CatalogOf(l.Saver).Extents[0].table == nil) != filed {
			t.Errorf("it has %d indexes", len(l.indexes.files))
		}
	}
}

func TestOriginsAreMergedByTimeInBothDirectionsAndWaitOnlyForOneThatContinues(t *testing.T) {
	l := newSmallLog(t)
	for i := range 6 { // the second origin's numbers begin at 4
		if i == 1 {
			l.saved[smallOrigin(1)] = make([]Record, 3)
		}
		l.Add(AppendRecord(nil, l.next(smallOrigin(i%2), time.Second, "a")))
		l.step()
	}
	stocks := l.stocks()
	for _, c := range []struct {
		backward, continues bool
		want                []uint64
	}{{false, false, []uint64{1, 4, 2, 5, 6}}, {false, true, []uint64{1, 4, 2}}, {true, false, []uint64{6, 5, 2, 4, 1}}} {
		wants := []Want{
			{Stock: stocks[smallOrigin(0)], From: 1, To: 2, Since: math.MinInt64, Ends: savedDay.Add(3 * time.Second).UnixNano(), Continues: c.continues},
			{Stock: stocks[smallOrigin(1)], From: 4, To: 6, Since: math.MinInt64, Ends: math.MaxInt64},
		}
		for i := 0; c.backward && i < len(wants); i++ {
			wants[i].From, wants[i].To = wants[i].To, wants[i].From
		}
		sink := &countingSink{room: 99}
		NewPager(l.files, l.indexes).Page(&Query{Wants: wants, Backward: c.backward, Horizon: math.MaxInt64, Until: math.MaxInt64}, sink)
		if !slices.Equal(sink.seqs, c.want) {
			t.Errorf("%+v: it gets %v", c, sink.seqs)
		}
	}
}
