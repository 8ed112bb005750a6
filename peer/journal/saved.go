package journal

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"hearsay/internal/segment"
	"hearsay/peer/internal/loss"
	"hearsay/peer/wire"
)

// Saved gathers the records of a disk for [Log.Restore]. They may come in any order, twice, and with holes. The zero value is
// an empty disk.
type Saved struct {
	// Damaged says that records are unreadable which were good at the last start, other than a torn tail.
	Damaged bool

	runs     []*savedRun
	byOrigin map[wire.Origin]*savedRun
	blocks   []savedBlock // bodies are copied to the end of the last
	note     Record       // the newest
	values   savedValues
	latest   *savedRun // that was last looked up

	limit   int // the log's, in bytes; 0 if nothing is shed (saved_shed.go)
	weight  int // of the messages that are held
	shedAt  int // the weight at which the oldest are shed
	dropped int // how many were shed

	// See InFiles.
	catalog func() *segment.Catalog
	tail    int
	logged  savedValues // those among the messages
}

// savedRun is what a disk has of one origin.
type savedRun struct {
	id       wire.Origin
	name     string
	messages []runMessage
	origin   *Origin // once the log has met it
}

// runMessage is a record without its origin. Its times count from 1970 until the run is put in order, and then as the log's.
// It has no pointers, so the garbage collector does not look at a million of them.
type runMessage struct {
	seq               uint64
	published, before time.Duration
	block, at, size   uint32 // of its body
	traced            bool   // its context follows the body
}

// savedBlock holds bodies. Most have the size of a full chunk of the log, which takes their memory when it has their messages:
// memory that is new to the process costs more than all else in a restore.
type savedBlock struct {
	bytes []byte
	left  int // how many of its messages have yet to enter the log
}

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
	if s.catalog != nil {
		s.logged.add(r)
		return
	}
	run := s.run(r)
	if run == nil {
		return
	}
	m := runMessage{seq: r.Seq, published: r.Published.Sub(unixEpoch), before: r.Before.Sub(unixEpoch)}
	s.keep(&m, r)
	if len(run.messages) == cap(run.messages) { // append grows a long list by a quarter, and so copies it five times over
		run.messages = slices.Grow(run.messages, len(run.messages))
	}
	run.messages = append(run.messages, m)
	s.weight += m.weight()
	if s.limit > 0 && s.weight > s.shedAt {
		s.shed()
	}
}

// run is that of a record's origin, or nil if that is malformed.
func (s *Saved) run(r *Record) *savedRun {
	if s.latest != nil && s.latest.id == r.Origin {
		return s.latest
	}
	if run := s.byOrigin[r.Origin]; run != nil {
		s.latest = run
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

// keep copies the body and the context of a record, and tells m where they are.
func (s *Saved) keep(m *runMessage, r *Record) {
	var last []byte
	if len(s.blocks) > 0 {
		last = s.blocks[len(s.blocks)-1].bytes
	}
	if need := len(r.Body) + segment.MaxContext; cap(last)-len(last) < need {
		last = make([]byte, 0, max(min(2*cap(last), chunkMax), chunkMin, need))
		s.blocks = append(s.blocks, savedBlock{})
	}
	m.block = uint32(len(s.blocks) - 1)
	m.at = uint32(len(last))
	m.size = uint32(len(r.Body))
	m.traced = r.Context.Valid()
	last = append(last, r.Body...)
	if m.traced {
		last = segment.AppendContext(last, &r.Context)
	}
	s.blocks[m.block].bytes = last
}

// body is that of a message, until it is released.
func (s *Saved) body(m *runMessage) []byte { return s.blocks[m.block].bytes[m.at : m.at+m.size] }

// context is that of a message; zero if it has none.
func (s *Saved) context(m *runMessage) wire.Context {
	if !m.traced {
		return wire.Context{}
	}
	return segment.ReadContext(s.blocks[m.block].bytes[m.at+m.size:])
}

// hold keeps the bodies of messages until each is released.
func (s *Saved) hold(messages []runMessage) {
	for i := range messages {
		s.blocks[messages[i].block].left++
	}
}

// release returns the memory of a message's block, if that was the last one held in it.
func (s *Saved) release(m *runMessage) (free []byte) {
	b := &s.blocks[m.block]
	b.left--
	if b.left == 0 {
		free = b.bytes[:0]
		b.bytes = nil
	}
	return free
}

// order sorts the messages by number, drops duplicates, and turns their times into the log's. When in doubt a message is
// younger: of two copies the later counts, and none is older than the one before it. All were published before the start.
func (run *savedRun) order(started time.Time) {
	run.sort()
	instant := func(d time.Duration) time.Duration {
		return min(loss.Bounded(unixEpoch.Add(d).Sub(started)), -time.Millisecond)
	}
	previous := runMessage{published: loss.LongAgo}
	for i := range run.messages {
		m := &run.messages[i]
		m.published = max(instant(m.published), previous.published)
		m.before = min(max(instant(m.before), previous.published), m.published)
		previous = *m
	}
}

// sort sorts the messages by number, and keeps the later of two copies.
func (run *savedRun) sort() {
	slices.SortFunc(run.messages, func(a, b runMessage) int {
		return cmp.Or(cmp.Compare(a.seq, b.seq), cmp.Compare(b.published, a.published))
	})
	run.messages = slices.CompactFunc(run.messages, func(a, b runMessage) bool { return a.seq == b.seq })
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
