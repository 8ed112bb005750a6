package segment

import (
	"cmp"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

// transcript is a Sink that records each call as a word. "[2]" announces two messages, and "a1!" is an early message.
type transcript struct {
	words []string
	bytes int // the announced size of all bodies
	count int // the announced number of messages
	full  bool
}

func (s *transcript) add(format string, args ...any) {
	s.words = append(s.words, fmt.Sprintf(format, args...))
}

func (s *transcript) Expect(messages, bytes int) {
	s.add("[%d]", messages)
	s.count += messages
	s.bytes += bytes
}

func (s *transcript) Message(_ int, r *Record, early bool) {
	s.add("%s%s%s", nameOf(r), r.Key, map[bool]string{true: "!"}[early])
}

func (s *transcript) Pass(want int, r Run)               { s.add("skip:%c%d-%d", 'a'+want, r.First, r.Last) }
func (s *transcript) Stop(want int, seq uint64, _ int64) { s.add("stop:%c%d", 'a'+want, seq) }
func (s *transcript) Full() bool                         { return s.full }
func (s *transcript) String() string                     { return strings.Join(s.words, " ") }

// queryAll returns a query without limits for the first range of messages of each origin.
func (l *smallLog) queryAll() *Query {
	q := &Query{Horizon: math.MaxInt64, Until: math.MaxInt64}
	stocks := l.stocks()
	for i := range len(stocks) {
		stock := stocks[smallOrigin(i)]
		q.Wants = append(q.Wants, Want{Stock: stock, From: stock.Runs[0].First, To: stock.Runs[0].Last, Since: math.MinInt64, Ends: math.MaxInt64})
	}
	return q
}

// logOfBlocks starts a log with the messages of a list for fakeDisk.putMessages. Each segment has one block.
func logOfBlocks(t *testing.T, list string) *smallLog {
	l := newSmallLog(t)
	l.cfg.BlockBytes = 4096
	l.files.putMessages(list)
	l.startAt(100)
	return l
}

func parseFilters(t *testing.T, list string) (filters []wire.Filter) {
	for text := range strings.FieldsSeq(list) {
		filter, err := wire.ParseFilter(text)
		if err != nil {
			t.Fatal(err)
		}
		filters = append(filters, filter)
	}
	return filters
}

func TestAPageMakesExactlyTheCallsThatItsQueryAsksFor(t *testing.T) {
	const three = "a1@1 a2@2 a3@3"
	for name, c := range map[string]struct {
		saved, filters        string
		since, until, horizon int // in seconds; zero means no limit
		from, to              uint64
		ends                  int // from, to, ends and continues apply to origin a
		continues, full       bool
		want                  string
		next                  int // Outcome.Next in seconds; zero means that nothing remains
	}{
		"a block is merged by time":             {saved: "a1@1 a2@3 b1@2 b2@4", want: "[4] a1 b1 a2 b2"},
		"a tie keeps the order of the wants":    {saved: "b1@1 b2@1 a1@1 a2@1", want: "[4] a1 a2 b1 b2"},
		"so does a tie between blocks":          {saved: "b1@1 | a1@1", want: "[1] a1 [1] b1"},
		"a duplicate is delivered once":         {saved: "a1@1 a1@1 a2@2", want: "[2] a1 a2"},
		"a gap is filled from another block":    {saved: "a1@1 a3@3 | a2@2", want: "[1] a1 [1] a2 [1] a3"},
		"a hold does not delay a message":       {saved: "b1@5 | a1@10-9", want: "[1] a1 [1] b1"},
		"overtaking another block is early":     {saved: three + " | b1@2", want: "[3] a1 a2 a3! [1] b1"},
		"overtaking an unfinished want is too":  {saved: "a1@1 b1@1 b2@3 | a2@2", want: "[3] a1 b1 b2! [1] a2"},
		"nothing overtakes an origin's end":     {saved: "b1@1 b2@5 | a1@2", ends: 2, want: "[2] b1 [1] a1 [1] b2"},
		"a finished origin delays nothing":      {saved: "a1@1 b1@5", ends: 1, want: "[2] a1 b1"},
		"one that continues delays its block":   {saved: "a1@1 b1@1 b2@5", ends: 1, continues: true, want: "[3] a1 b1", next: 5},
		"one that continues delays others":      {saved: "a1@1 | b1@5", ends: 1, continues: true, want: "[1] a1", next: 5},
		"one that is stopped delays nothing":    {saved: "a1@3 | b1@4", until: 2, ends: 3, continues: true, want: "stop:a1 stop:b1"},
		"the horizon is inclusive":              {saved: three, horizon: 2, want: "[3] a1 a2", next: 3},
		"until is inclusive":                    {saved: three, until: 2, want: "[3] a1 a2 stop:a3"},
		"a stop ends the page of a full sink":   {saved: "a1@3 | b1@4", until: 2, full: true, want: "stop:a1", next: 4},
		"since applies until it is reached":     {saved: "a1@1 a2@2 a3@1", since: 2, want: "[3] skip:a1-1 a2 a3"},
		"a block without a match is skipped":    {saved: three, filters: "x", since: 1, until: 3, want: "skip:a1-3"},
		"only wanted messages are skipped":      {saved: three, filters: "x", from: 2, to: 2, want: "skip:a2-2"},
		"blocks are skipped backward":           {saved: three + " | a4@4 a5@5", filters: "x", from: 5, to: 2, want: "skip:a4-5 skip:a2-3"},
		"a block that spans since is read":      {saved: three, filters: "x", since: 2, want: "[3] skip:a1-1 a2 a3"},
		"a block that spans until is read":      {saved: three, filters: "x", until: 2, want: "[3] a1 a2 stop:a3"},
		"a leading wildcard matches all blocks": {saved: three, filters: "# x", want: "[3] a1 a2 a3"},
	} {
		l := logOfBlocks(t, c.saved)
		limit := func(second int, none int64) int64 {
			if second == 0 {
				return none
			}
			return nanosAt(second)
		}
		// An earlier page of the same pager must have no effect.
		pager := NewPager(l.files, l.indexes)
		earlier := l.queryAll()
		earlier.Filters = parseFilters(t, "t")
		pager.Page(earlier, new(transcript))

		q := l.queryAll()
		q.Filters = parseFilters(t, c.filters)
		q.Until = limit(c.until, math.MaxInt64)
		q.Horizon = limit(c.horizon, math.MaxInt64)
		q.Backward = c.from > c.to
		a := &q.Wants[0]
		a.From = cmp.Or(c.from, a.From)
		a.To = cmp.Or(c.to, a.To)
		a.Since = limit(c.since, math.MinInt64)
		a.Ends = limit(c.ends, math.MaxInt64)
		a.Continues = c.continues
		sink := &transcript{full: c.full}
		outcome := pager.Page(q, sink)
		if sink.String() != c.want || outcome != (Outcome{Next: limit(c.next, math.MaxInt64)}) {
			t.Errorf("%s: got %q and %+v, want %q and second %d", name, sink, outcome, c.want, c.next)
		}
		if sink.bytes != 100*sink.count {
			t.Errorf("%s: %d bytes are announced for %d messages", name, sink.bytes, sink.count)
		}
	}
}

func TestAPagePrefersTheCopyThatHasAnIdempotencyKey(t *testing.T) {
	l := newSmallLog(t)
	l.cfg.BlockBytes = 4096
	records := parseMessages("a1@1 a1@1 a2@2 a2@2")
	records[0].Key = "+key"
	records[3].Key = "+key"
	l.files.put(headerAt(0), records...)
	l.startAt(100)
	sink := new(transcript)
	NewPager(l.files, l.indexes).Page(l.queryAll(), sink)
	if want := "[2] a1+key a2+key"; sink.String() != want {
		t.Errorf("got %q, want %q", sink, want)
	}
}

func TestEachPageHasItsOwnLimitOfReads(t *testing.T) {
	l := newSmallLog(t)
	var records []*Record
	for range 3 * pageReads {
		records = append(records, l.next(smallOrigin(0), time.Second, "t"))
	}
	l.files.put(headerAt(0), records...)
	l.startAt(1000)
	pager := NewPager(l.files, l.indexes)
	// Each block has one message. The first page also reads the segment's table.
	for _, want := range []int{pageReads - 1, pageReads} {
		sink := new(transcript)
		pager.Page(l.queryAll(), sink)
		if sink.count != want {
			t.Errorf("the page has %d messages, want %d", sink.count, want)
		}
	}
}

func TestAPageReportsTheSegmentThatLacksItsNextMessage(t *testing.T) {
	for name, c := range map[string]struct {
		damage func(*smallLog)
		want   string
	}{
		"the index is deleted": {func(l *smallLog) { clear(l.indexes.files) }, ""},
		"the index lacks a message": {func(l *smallLog) {
			table, _ := l.firstExtent().readTable(l.indexes, true)
			table.runs[0] = nil
			l.firstExtent().table = table
		}, ""},
		"a record is damaged": {func(l *smallLog) {
			data := l.files.files[l.files.names()[0]].data
			data[len(data)-1] ^= 1
		}, "[1] a1 [0]"},
	} {
		l := logOfBlocks(t, "a1@1 a2@2 | b1@3")
		c.damage(l)
		sink := new(transcript)
		outcome := NewPager(l.files, l.indexes).Page(l.queryAll(), sink)
		if outcome.Bad != l.firstExtent() || sink.String() != c.want {
			t.Errorf("%s: got %q and %+v, want %q", name, sink, outcome, c.want)
		}
	}
}

func TestVerifyReadsEachByteOfASegmentOnce(t *testing.T) {
	l := newSmallLog(t)
	file := l.files.put(headerAt(0), parseMessages("a1@1 a2@2 a3@3")...)
	l.startAt(100)
	l.files.read = 0
	if !NewPager(l.files, l.indexes).Verify(l.firstExtent()) || l.files.read != len(file.data) {
		t.Errorf("it fails, or reads %d of %d bytes", l.files.read, len(file.data))
	}
}

func TestASurveyOrdersMessagesByTheirEstimatedPublicationTimes(t *testing.T) {
	for name, c := range map[string]struct {
		saved string
		since int
		want  string
	}{
		"an origin has a gap":               {saved: "a1@1 a3@2 b1@3", want: "a1@1 a3@2 b1@3"},
		"a hold is subtracted":              {saved: "a1@10-9 b1@5", want: "a1@1 b1@5"},
		"since applies to the estimate":     {saved: "a1@10-6 a2@11-6", since: 5, want: "a2@5"},
		"since applies until it is reached": {saved: "a1@5 a2@4", since: 5, want: "a1@5 a2@4"},
	} {
		disk := newFakeDisk()
		disk.putMessages(c.saved)
		survey, err := OpenSurvey(disk, nil)
		if err != nil {
			t.Fatal(err)
		}
		var got transcript
		for r := range survey.Messages(nanosAt(c.since), math.MaxInt64) {
			got.add("%s@%.0f", nameOf(r), r.Published.Sub(savedDay).Seconds())
		}
		if got.String() != c.want {
			t.Errorf("%s: got %q, want %q", name, &got, c.want)
		}
	}
}
