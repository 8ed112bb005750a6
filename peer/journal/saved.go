package journal

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"hearsay/peer/wire"
)

// Saved gathers the records of a disk for [Log.Restore]. They may come in any order, twice, and with holes. The zero value is
// an empty disk.
type Saved struct {
	// Damaged says that records are unreadable which were good at the last start, other than a torn tail.
	Damaged bool

	runs     []*savedRun
	byOrigin map[wire.Origin]*savedRun
	block    []byte // bodies are copied to its end
	note     Record // the newest
}

// savedRun is what a disk has of one origin.
type savedRun struct {
	id       wire.Origin
	name     string
	messages []runMessage
	origin   *Origin // once the log has met it
}

// runMessage is a record without its origin. Its times count from 1970 until the run is put in order, and then as the log's.
type runMessage struct {
	seq               uint64
	published, before time.Duration
	context           *wire.Context // nil if it has none
	body              []byte
}

// savedBlock is how many bytes of bodies are allocated at a time.
const savedBlock = 256 << 10

// unixEpoch is what the times of records count from, as long as there is no log.
var unixEpoch = time.Unix(0, 0)

// Add takes a record, and keeps none of its memory. It ignores one that no frame could carry.
func (s *Saved) Add(r *Record) {
	if r.Note {
		s.note = Record{Note: true, Published: r.Published, Body: bytes.Clone(r.Body)}
		return
	}
	if r.Seq == 0 || r.Seq > wire.MaxSeq || len(r.Body) > wire.MaxBody {
		return
	}
	run := s.run(r)
	if run == nil {
		return
	}
	m := runMessage{seq: r.Seq, published: r.Published.Sub(unixEpoch), before: r.Before.Sub(unixEpoch), body: s.keep(r.Body)}
	if r.Context.Valid() {
		m.context = new(r.Context)
	}
	if len(run.messages) == cap(run.messages) { // append grows a long list by a quarter, and so copies it five times over
		run.messages = slices.Grow(run.messages, len(run.messages))
	}
	run.messages = append(run.messages, m)
}

// run is that of a record's origin, or nil if that is malformed.
func (s *Saved) run(r *Record) *savedRun {
	if run := s.byOrigin[r.Origin]; run != nil {
		return run
	}
	if _, _, err := wire.ParseMessageID(wire.MessageID(r.Origin, 1)); err != nil {
		return nil
	}
	run := &savedRun{id: r.Origin, name: r.Name}
	if wire.CheckName(r.Name) != nil {
		run.name = wire.SanitizeName(r.Name)
	}
	if s.byOrigin == nil {
		s.byOrigin = map[wire.Origin]*savedRun{}
	}
	s.byOrigin[r.Origin] = run
	s.runs = append(s.runs, run)
	return run
}

// keep copies a body.
func (s *Saved) keep(body []byte) []byte {
	if cap(s.block)-len(s.block) < len(body) {
		s.block = make([]byte, 0, max(min(2*cap(s.block), savedBlock), chunkMin, len(body)))
	}
	s.block = append(s.block, body...)
	return s.block[len(s.block)-len(body):]
}

// order sorts the messages by number, drops duplicates, and turns their times into the log's. When in doubt a message is
// younger: of two copies the later counts, and none is older than the one before it. All were published before the start.
func (run *savedRun) order(started time.Time) {
	slices.SortFunc(run.messages, func(a, b runMessage) int {
		return cmp.Or(cmp.Compare(a.seq, b.seq), cmp.Compare(b.published, a.published))
	})
	run.messages = slices.CompactFunc(run.messages, func(a, b runMessage) bool { return a.seq == b.seq })
	instant := func(d time.Duration) time.Duration {
		return min(bounded(unixEpoch.Add(d).Sub(started)), -time.Millisecond)
	}
	previous := runMessage{published: longAgo}
	for i := range run.messages {
		m := &run.messages[i]
		m.published = max(instant(m.published), previous.published)
		m.before = min(max(instant(m.before), previous.published), m.published)
		previous = *m
	}
}

// last is the newest message, once the run is in order.
func (run *savedRun) last() *runMessage { return &run.messages[len(run.messages)-1] }

// byNextMessage is a heap of runs that have messages left. On top is the one whose next message is the oldest.
type byNextMessage []*savedRun

func newByNextMessage(runs []*savedRun) byNextMessage {
	h := byNextMessage(slices.Clone(runs))
	for i := len(h)/2 - 1; i >= 0; i-- {
		h.sink(i)
	}
	return h
}

// take removes the oldest message of all.
func (h *byNextMessage) take() (*savedRun, *runMessage) {
	run := (*h)[0]
	m := &run.messages[0]
	run.messages = run.messages[1:]
	if len(run.messages) == 0 {
		last := len(*h) - 1
		(*h)[0] = (*h)[last]
		*h = (*h)[:last]
	}
	h.sink(0)
	return run, m
}

func (h byNextMessage) sink(i int) {
	for {
		oldest := i
		for child := 2*i + 1; child <= 2*i+2 && child < len(h); child++ {
			if h[child].messages[0].published < h[oldest].messages[0].published {
				oldest = child
			}
		}
		if oldest == i {
			return
		}
		h[i], h[oldest] = h[oldest], h[i]
		i = oldest
	}
}
