package segment

import (
	"bytes"
	"cmp"
	"iter"
	"maps"
	"math"
	"slices"

	"hearsay/internal/core/wire"
)

// surveyBlock is the block size with which a Survey indexes a segment that has no index file. The Survey keeps such indexes in
// memory.
const surveyBlock = 512 << 10

// Survey is a read-only view of a data folder, with the timestamps as they were saved. A peer may be using the folder at the
// same time.
type Survey struct {
	*Contents
	folder *folder
	pager  *Pager
}

// OpenSurvey determines which messages a data folder has. If indexes is not nil, it scans only the newest segments and those
// without an index file.
func OpenSurvey(disk, indexes Disk) (*Survey, error) {
	f, err := openFolder(disk)
	if err != nil {
		return nil, err
	}
	v := &Survey{Contents: &f.Contents, folder: f, pager: NewPager(disk, indexes)}
	sizes := map[string]int64{}
	if indexes != nil {
		files, _ := indexes.List() // after an error, all segments are scanned
		for _, file := range files {
			sizes[file.Name] = file.Size
		}
	}
	checked := firstChecked(f.Segments, defaultBlock)
	for i := range f.Segments {
		s := &f.Segments[i]
		if size := sizes[indexName(s.Name)]; size > 0 && i < checked {
			if indexed, ok := readHead(indexes, *s, size, shifted(s.step)); ok {
				*s = indexed
				continue
			}
		}
		v.scan(s)
	}
	return v, nil
}

func (v *Survey) scan(s *Segment) {
	s.forgetRecords()
	index := newIndexer(surveyBlock)
	v.folder.read(s, shifted(s.step), func(r *Record, at block) {
		if !r.Note {
			index.add(r, at)
		}
	})
	s.extent = index.extent(s, s.Size, shifted(s.step))
	s.extent.table.topics = nil
	s.extent.table.keyed = nil
}

// Stocks returns the folder's messages by origin.
func (v *Survey) Stocks() map[wire.Origin]Stock {
	parts := map[wire.Origin][]*Part{}
	for i := range v.Segments {
		v.Segments[i].extent.AddTo(parts)
	}
	stocks := make(map[wire.Origin]Stock, len(parts))
	for origin, list := range parts {
		stocks[origin] = Stock{}.Update(list, nil, math.MinInt64)
	}
	return stocks
}

// Messages yields each message published between since and until (Unix nanoseconds) once, oldest first. The messages of one
// origin stay in order. Record.Published is set to the estimated publication time. Any damage found is added to v.Contents.
func (v *Survey) Messages(since, until int64) iter.Seq[*Record] {
	return func(yield func(*Record) bool) {
		stocks := v.Stocks()
		var m merger
		for _, origin := range slices.Sorted(maps.Keys(stocks)) {
			m.all = append(m.all, &mergedOrigin{origin: origin, next: 1, since: since, reached: math.MinInt64})
		}
		for safe := int64(math.MinInt64); safe < math.MaxInt64; {
			q := Query{Wants: m.wants(stocks), Horizon: math.MaxInt64, Until: until}
			outcome := v.pager.Page(&q, &m)
			safe = min(outcome.Next, m.unasked(&q))
			if outcome.Bad != nil {
				v.scan(&v.Segments[slices.IndexFunc(v.Segments, func(s Segment) bool { return s.extent == outcome.Bad })])
				stocks = v.Stocks()
			}
			if !m.flush(safe, yield) {
				return
			}
		}
	}
}

// merger is a Sink that sorts the messages of several pages by time.
type merger struct {
	all, asked []*mergedOrigin
	waiting    []mergedRecord
}

type mergedOrigin struct {
	origin  wire.Origin
	next    uint64
	since   int64
	reached int64 // the latest publication time seen so far for this origin
}

type mergedRecord struct {
	*Record
	at int64
}

func (m *merger) wants(stocks map[wire.Origin]Stock) (wants []Want) {
	m.asked = m.asked[:0]
	for _, o := range m.all {
		if runs := stocks[o.origin].From(o.next); len(runs) > 0 {
			m.asked = append(m.asked, o)
			wants = append(wants, Want{Stock: stocks[o.origin], From: max(o.next, runs[0].First), To: runs[0].Last, Since: o.since, Ends: math.MaxInt64})
		}
	}
	return wants
}

// unasked returns the time of the oldest message that may come next but that q did not request. A query requests only one range
// of consecutive messages of each origin. If an origin has been read to the end of that range, its next range counts here.
func (m *merger) unasked(q *Query) int64 {
	oldest := int64(math.MaxInt64)
	for i, w := range q.Wants {
		if runs := w.Stock.From(m.asked[i].next); len(runs) > 0 && runs[0].First > w.To {
			oldest = min(oldest, runs[0].Oldest)
		}
	}
	return oldest
}

func (m *merger) flush(upto int64, yield func(*Record) bool) bool {
	slices.SortStableFunc(m.waiting, func(a, b mergedRecord) int { return cmp.Compare(a.at, b.at) })
	due := 0
	for ; due < len(m.waiting) && m.waiting[due].at <= upto; due++ {
		if !yield(m.waiting[due].Record) {
			return false
		}
	}
	m.waiting = slices.Delete(m.waiting, 0, due)
	return true
}

func (m *merger) Message(want int, r *Record, _ bool) {
	o := m.asked[want]
	o.next = r.Seq + 1
	kept := *r
	kept.Published = r.Published.Add(-r.Held)
	if kept.Published.UnixNano() < o.since {
		return
	}
	o.since = math.MinInt64
	o.reached = max(o.reached, kept.Published.UnixNano())
	kept.Body = bytes.Clone(r.Body)
	m.waiting = append(m.waiting, mergedRecord{&kept, o.reached})
}

func (m *merger) Expect(int, int)                  {}
func (m *merger) Pass(want int, r Run)             { m.asked[want].next = r.Last + 1 }
func (m *merger) Stop(want int, _ uint64, _ int64) { m.asked[want].next = math.MaxUint64 }
func (m *merger) Full() bool                       { return true }
