package segment

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"hearsay/internal/core/wire"
)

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
