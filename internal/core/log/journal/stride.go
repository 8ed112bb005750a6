package journal

import (
	"slices"
	"time"

	"hearsay/internal/core/log/position"
	"hearsay/internal/core/wire"
)

// Stride stands for consecutive messages of a Reader that its Position cannot advance past yet,
// because an earlier message is not acknowledged. Its size depends on the number of publishers, and
// not on the number of messages. The zero value stands for no message.
type Stride struct {
	count      int
	checkpoint *Checkpoint     // the last one; marks includes what it and the earlier ones have passed
	marks      []position.Mark // the highest of each publisher, in the order of their last changes
	missed     uint64
	gaps       int

	origin    wire.Origin // that of the last message from the log
	publisher uint64      // Publisher(origin)

	// newest and complete are the effects on the fields of Position with these names. They are zero
	// if no message came from the log. Unless sure is true, complete can only lower that field.
	newest, complete time.Time
	sure             bool
}

// Len returns the number of messages, without transient ones.
func (s *Stride) Len() int { return s.count }

// Add appends a message that the Reader has returned.
func (s *Stride) Add(m *Message) {
	if m.Transient {
		return
	}
	s.count++
	s.missed += m.Missed
	if m.Gap {
		s.gaps++
	}
	if m.checkpoint != nil {
		s.checkpoint = m.checkpoint
		s.raise(m.checkpoint.passed...)
	}
	if logged := m.logged(); logged.seq > 0 {
		if logged.origin != s.origin {
			s.origin = logged.origin
			s.publisher = Publisher(logged.origin)
		}
		s.raise(position.Mark{Publisher: s.publisher, Seq: logged.seq, Published: logged.published})
		s.date(logged.published, logged.published, !m.early)
	}
}

// Append appends the messages of next, which may be nil.
func (s *Stride) Append(next *Stride) {
	if next == nil {
		return
	}
	s.count += next.count
	s.missed += next.missed
	s.gaps += next.gaps
	if next.checkpoint != nil {
		s.checkpoint = next.checkpoint
	}
	s.raise(next.marks...)
	if !next.newest.IsZero() {
		s.date(next.newest, next.complete, next.sure)
	}
}

func (s *Stride) date(newest, complete time.Time, sure bool) {
	if sure || s.newest.IsZero() || complete.Before(s.complete) {
		s.complete = complete
	}
	s.sure = s.sure || sure
	s.newest = later(s.newest, newest)
}

// raise records marks. Beyond maxMarksInMemory it forgets the oldest, as a Position does.
func (s *Stride) raise(marks ...position.Mark) {
	for _, mark := range marks {
		if last := len(s.marks) - 1; last >= 0 && s.marks[last].Publisher == mark.Publisher && s.marks[last].Seq <= mark.Seq {
			s.marks[last] = mark // Most messages follow one of the same publisher.
			continue
		}
		for i, old := range slices.Backward(s.marks) {
			if old.Publisher != mark.Publisher {
				continue
			}
			if old.Seq > mark.Seq {
				mark = old
			}
			s.marks = slices.Delete(s.marks, i, i+1)
			break
		}
		s.marks = append(s.marks[max(len(s.marks)+1-maxMarksInMemory, 0):], mark)
	}
}

// Advance has the effect of [Position.Advance] for each message.
func (s *Stride) Advance(p *Position) {
	if s.checkpoint != nil {
		p.take(s.checkpoint)
	}
	p.missed -= min(p.missed, s.missed)
	p.gaps -= min(p.gaps, s.gaps)
	for _, mark := range s.marks {
		p.raise(p.findPublisher(mark.Publisher), mark.Seq, mark.Published)
	}
	if s.newest.IsZero() {
		return
	}
	if s.sure || s.complete.Before(p.complete) {
		p.complete = s.complete
	}
	p.newest = later(p.newest, s.newest)
	p.caughtUp = false
}
