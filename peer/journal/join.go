package journal

import (
	"slices"
	"time"

	"hearsay/peer/internal/position"
)

// Join moves the position behind all that another has read. Both must descend from one position, and their readers must have the same
// filters. Otherwise the other's marks also lie behind messages that it never expected.
func (p *Position) Join(other *Position) {
	published := p.Made // the other's times are those of another peer
	if p.newest.After(published) {
		published = p.newest
	}
	if complete := p.since.Add(other.complete.Sub(other.since)); complete.After(p.complete) {
		p.complete = complete
	}
	for _, mark := range other.marks {
		i := p.findPublisher(mark.Publisher)
		if p.marks[i].Seq < mark.Seq {
			p.raise(i, mark.Seq, published)
		}
	}
}

// Covers reports whether a mark of the position lies behind a message.
func (p *Position) Covers(m *Message) bool {
	logged := m.logged()
	if logged.seq == 0 {
		return false
	}
	i, known := p.index[logged.origin]
	if !known {
		publisher := Publisher(logged.origin)
		i = slices.IndexFunc(p.marks, func(mark position.Mark) bool { return mark.Publisher == publisher })
	}
	return i >= 0 && logged.seq <= p.marks[i].Seq
}

// Placement says how the times of the position from which r has resumed lie in this peer's: they are later here by shift. Until placed
// is true, r waits for what its peer's neighbors know. Without known, no clock of the mesh leads back to the position.
func (r *Reader) Placement() (shift time.Duration, known, placed bool) {
	move := r.loss.Move()
	return move.Shift, !move.Reset, !r.loss.Waits()
}
