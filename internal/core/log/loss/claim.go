package loss

import (
	"time"

	"hearsay/internal/core/planted"
)

// Claim tracks the highest message of one publisher that a neighbor has announced. The zero value
// means that no neighbor has announced a message.
type Claim struct {
	seq          uint64        // the sequence number of the announced message
	published    time.Duration // the latest possible publication time of the announced message
	waitingSince time.Duration // when reviewClaim first saw the announcement
	reviewed     bool          // waitingSince is set
	shared       bool          // the neighbors know that this peer lacks the announced message
	suspended    bool          // the message may be on a machine that is off or unreachable
	givenUp      uint64        // the messages up to this sequence number were reported to readers as gone

	// old is the highest sequence number that was accepted as an old message, which no new reader
	// expects. Evidence.Date must not move an earlier message's date forward, past that one's.
	old      uint64
	restored uint64 // at startup, the data folder had the messages up to this sequence number, or knew that they are gone
}

// Restore records that the peer's data folder had the messages up to seq at startup.
func (c *Claim) Restore(seq uint64) {
	c.old = max(c.old, seq)
	c.restored = max(c.restored, seq)
}

// shareAfter is how long a peer waits for an announced message before it reports the message to its
// neighbors as missing. The neighbors then still know of the message if this peer stops.
const shareAfter = time.Second

// Announce records that a neighbor has the messages up to seq, and that message seq has not arrived
// here.
func (c *Claim) Announce(seq uint64, published time.Duration) {
	switch {
	case planted.On(planted.ForgetAnnounced):
	case seq > c.seq:
		*c = Claim{seq: seq, published: published, givenUp: c.givenUp, old: c.old, restored: c.restored}
	case seq == c.seq:
		c.published = min(c.published, published)
		c.suspended = false
	}
}

// Pending returns the announced message, and whether it is still expected. The argument is the last
// sequence number that has arrived. A message that was declared gone is no longer expected.
func (c *Claim) Pending(last uint64) (seq uint64, published time.Duration, pending bool) {
	return c.seq, c.published, c.seq > max(last, c.givenUp)
}

// Suspended reports whether the announced message has been missing for 30 seconds, and may be on a
// machine that is off or unreachable. The peer may then wait for days, so readers continue with the
// other publishers.
func (c *Claim) Suspended() bool { return c.suspended }

// claimed returns the highest message of p that a neighbor has announced, and whether this peer is
// still waiting for it.
func (p Publisher) claimed() (absence, bool) {
	seq, published, pending := p.Claim.Pending(p.Last)
	return absence{publisher: p.ID, seq: seq, published: published, waitingSince: p.Claim.waitingSince}, pending
}

// reviewClaim checks whether one publisher's announced message has arrived or timed out. It reports
// whether the message is missing and has not yet been reported to the neighbors.
func (e *Evidence) reviewClaim(log Log, p Publisher) (unshared bool) {
	c := p.Claim
	if p.Lost > max(p.Last, c.givenUp) && !planted.On(planted.ForgetAnnounced) {
		c.givenUp = p.Lost
		e.learnGone(log, absence{publisher: p.ID, seq: p.Lost, published: p.LostAt})
	}
	if !c.reviewed {
		c.reviewed = true
		c.waitingSince = e.Now()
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
	c.suspended = e.AwaitsMachine() && e.Now()-max(a.waitingSince, e.absences.copiedAt) > goneAtNeighborWait
	if !c.shared && e.Now()-a.waitingSince >= shareAfter {
		c.shared = true
		e.expect(log, a)
	}
	return !c.shared
}
