package loss

import (
	"time"

	"hearsay/peer/planted"
)

// Claim is the highest message of a publisher that a neighbor has named. The zero value is none.
type Claim struct {
	seq          uint64        // the number of that message
	published    time.Duration // when it was published, at the latest
	waitingSince time.Duration // when a review first found it missing
	reviewed     bool          // waitingSince is set
	shared       bool          // the neighbors know that this peer lacks it
	givenUp      uint64        // readers were told that the messages up to this one do not come

	old      uint64 // the messages up to this one are known to be too old for any doubt to matter
	restored uint64 // the peer's folder had the messages up to this one at the start, or knew that they are gone
}

// Restore notes that the peer's folder had the messages up to seq at the start.
func (c *Claim) Restore(seq uint64) {
	c.old = max(c.old, seq)
	c.restored = max(c.restored, seq)
}

// shareAfter is how long an announced message may take before the neighbors are told of it. They then know of it if this peer
// stops.
const shareAfter = time.Second

// Announce notes that a neighbor has the messages up to seq, of which the last has not come.
func (c *Claim) Announce(seq uint64, published time.Duration) {
	switch {
	case planted.On(planted.ForgetAnnounced):
	case seq > c.seq:
		*c = Claim{seq: seq, published: published, givenUp: c.givenUp, old: c.old, restored: c.restored}
	case seq == c.seq:
		c.published = min(c.published, published)
	}
}

// Pending returns the announced message, and whether it is still to come: it is beyond the last that came, and not given up.
func (c *Claim) Pending(last uint64) (seq uint64, published time.Duration, pending bool) {
	return c.seq, c.published, c.seq > max(last, c.givenUp)
}

// claimed is Claim.Pending as an absence.
func (p Publisher) claimed() (absence, bool) {
	seq, published, pending := p.Claim.Pending(p.Last)
	return absence{publisher: p.ID, seq: seq, published: published, waitingSince: p.Claim.waitingSince}, pending
}

// reviewClaim looks at what was announced of one publisher. It reports whether the neighbors have yet to be told of that.
func (e *Evidence) reviewClaim(log Log, p Publisher) (unshared bool) {
	c := p.Claim
	if p.Lost > max(p.Last, c.givenUp) && !planted.On(planted.ForgetAnnounced) {
		c.givenUp = p.Lost
		e.learnGone(log, absence{publisher: p.ID, seq: p.Lost, published: p.LostAt})
	}
	if !c.reviewed {
		c.reviewed = true
		c.waitingSince = e.now
	}
	a, pending := p.claimed()
	if !pending {
		return false
	}
	if e.isOverdue(a) {
		c.givenUp = a.seq
		e.learnGone(log, a)
		return false
	}
	e.absences.lacking = true
	if !c.shared && e.now-a.waitingSince >= shareAfter {
		c.shared = true
		e.expect(log, a)
	}
	return !c.shared
}
