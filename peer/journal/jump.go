package journal

import (
	"slices"
	"time"

	"hearsay/peer/planted"
	"hearsay/peer/wire"
)

// A clock that comes from a disk has gone on by what the machine's wall clock says, and those may differ about how long the power
// was off. The highest reading wins, as always, so at the other peers the clock jumps. The messages that come after a jump look
// older by that much. A reader that has resumed by this clock allows for it.

// jumpMin is the least correction of a clock that counts as a jump. Readers allow for smaller errors anyway.
const jumpMin = timeError

// jump is how a resumed reader follows the clock by which it was placed.
type jump struct {
	zero   time.Duration // of the clock, when the reader was placed
	by     time.Duration // how far it has jumped since
	seen   int           // the memory's jumps, when the reader last looked
	before int           // and before the first of this clock
}

// noteJump looks at a neighbor's reading of a clock, and takes it if it is a jump. Neighbors must hear of that before they get
// the messages that come with it.
func (g *Log) noteJump(kind wire.NoteKind, c clock) {
	mem := &g.memory
	known, ok := mem.clocks.shared(c.id)
	if !g.disk.inMesh || !ok || known.zero-c.zero < jumpMin {
		return
	}
	mem.jumps++
	if c.id == mem.clocks.oldest.id {
		mem.clocks.oldest.zero = c.zero
	}
	if i := mem.clocks.index(c.id); i >= 0 {
		mem.clocks.used[i].zero = min(mem.clocks.used[i].zero, c.zero)
	}
	mem.share(c.fact(kind))
	mem.reviewIn(0)
}

// unheardJump is how far in the future a position lies. That shows a jump which its peer has taken, and this one has not yet.
func (g *Log) unheardJump(from *resumption, shift time.Duration) time.Duration {
	ahead := g.instant(from.made.Add(shift)) - from.resumedAt
	if !g.disk.inMesh || ahead < slack {
		return 0
	}
	return ahead
}

// followJumps moves the times of a resumed reader back by as much as its clock has jumped.
func (g *Log) followJumps(r *Reader) {
	j := &r.from.jump
	if j.seen == g.memory.jumps || planted.On(planted.IgnoreJumps) {
		return
	}
	if j.by == 0 {
		j.before = j.seen
	}
	j.seen = g.memory.jumps
	c, ok := g.memory.clocks.find(r.from.clock)
	more := j.zero - c.zero - j.by
	if !ok || more < jumpMin {
		return
	}
	j.by += more
	r.start -= more
	r.unmarkedStart -= more
	r.changed = true
}

// sinceFor is from when on r is owed the messages of an origin of which it has read nothing.
func (r *Reader) sinceFor(o *Origin) time.Duration {
	if r.from != nil && o.jumps > r.from.jump.before {
		return r.Since - r.from.jump.by
	}
	return r.Since
}

// keepDormant remembers a clock for the readers of this peer alone. At the limit it keeps those that it has.
func (cs *clocks) keepDormant(c clock) {
	known := slices.ContainsFunc(cs.dormant, func(x clock) bool { return x.id == c.id })
	if !known && len(cs.dormant) < maxClocks {
		cs.dormant = append(cs.dormant, c)
	}
}
