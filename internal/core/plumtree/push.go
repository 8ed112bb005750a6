package plumtree

import (
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"
)

// push sends messages. Each link has a cursor in the log, so new messages, those that a reconnected neighbor missed, and those
// that a slow one has yet to take all go the same way.
//
//   - A link is eager if it is the parent link of one of its two ends. We say FOLLOW on our parent link. An eager link gets
//     every message at once, in both directions. A lazy link gets none.
//   - Nothing is pushed before the far side has told its marks. Then it gets only messages above its mark and above the last
//     that we sent. So a message never goes back to where it came from.
//   - Of an origin that the far side does not know, it gets only what was published since it started, and nothing that we got
//     as history. SKIP comes before the first such message, unless that is number 1.
//   - If we lack the next message that the far side needs, it gets FLOOR or GAP, and then the later ones.
//   - A GRAFT has a lazy link pushed what its far side lacks, of every origin, to the end of the log. A second GRAFT within half a second
//     means that the tree is broken, so the link also gets new messages for one second. PRUNE ends both, and a FOLLOW.
//   - The first GRAFT on a new parent link, before its FOLLOW, does not have messages sent again. They are on their way.
//   - A message is a detour if it came announced or on a lazy link, and is less than 500 ms old. We announce it before we push it.
//     Otherwise the far side would think that the tree works.
//   - Messages that the far side may be getting on another link have a window. Beyond it they are only announced (doubt.go).
//   - A link gets 64 KiB in a turn. While the shell's queue for it is full, its cursor waits.
//   - When we are about to stop, every link is pushed everything.
type push struct {
	*shared
	parent *link // nil if we are the root, or have no link
	toAll  bool  // lazy links get messages too
}

// pushLink is the cursor of one link.
type pushLink struct {
	child bool // this is the parent link of the far side

	grafted    bool    // the far side asked for what it lacks: it gets messages to the end of the log
	graftedAt  instant // when it last did
	graftUntil instant // until when it gets new messages as well

	// at is the cursor. Every message that the far side lacks, and that we keep, is at or after it, unless rewind is set.
	at       journal.Place
	rewind   bool    // at is to be set anew
	rewindAt instant // the earliest time for that
	passed   bool    // at has passed a message whose turn had not come, and is set anew when it reaches the end of the log

	withholds bool // at may have passed messages that the far side lacks (doubt.go)

	withheldAt journal.Place // see firstWithheld
	withheldOf int           // the slot of that origin

	pages journal.Pages // while rewind is set
}

const (
	// sliceBytes is how much of the log one link gets in one turn.
	sliceBytes = 64 << 10
	// skipCost is what it costs of a slice to pass a message over, so that no turn takes long.
	skipCost = 4
	// graftFor is how long a link that was grafted twice within graftAgain goes on with new messages. If the tree works
	// again, they may be duplicates at peers further on, and we do not notice.
	graftFor   = time.Second
	graftAgain = 500 * time.Millisecond
	// crossingFor is how long after the start of a link its first GRAFT may have crossed what we push anyway. Its far side has
	// not waited for gapPatience yet, so it does not ask for messages that it has dropped.
	crossingFor = gapPatience
	// settleFor is how long a cursor waits after the tree has changed, until the far side has told what it got from others.
	settleFor = 2 * time.Millisecond
	// rewindSteps is how far a cursor is moved back message by message. One that must go farther begins at the start of the
	// log, at most once in rewindEvery.
	rewindSteps = 512
	rewindEvery = 100 * time.Millisecond
	// passEvery is how often a cursor comes back for messages in the files that follow those in memory.
	passEvery = 4 * time.Millisecond
)

// eager reports whether l carries every message at once.
func (p *push) eager(l *link) bool {
	return l == p.parent || l.push.child || l.sender || p.cfg.Flood || p.cfg.SendOnly
}

// open reports whether l gets messages now.
func (p *push) open(l *link) bool {
	return l.ready && !l.sender && (l.push.grafted || p.toAll || p.eager(l))
}

// brings reports whether the cursor of l will bring the far side the last message of o.
func (p *push) brings(l *link, o *origin) bool {
	c := &l.push
	return (c.grafted || p.eager(l)) && (c.rewind || !o.Last.Before(c.at))
}

// relays is how many links a message of o will go out on.
func (p *push) relays(o *origin, seq uint64) (n int) {
	for _, l := range p.links {
		if p.open(l) && l.view(o).sent < seq {
			n++
		}
	}
	return n
}

// reached is the place before which the far side of l was sent all that it lacked. It is zero if that is not known.
func (p *push) reached(l *link) journal.Place {
	if l.push.rewind || l.push.passed || l.push.withholds {
		return journal.Place{}
	}
	return l.push.at
}

// backlog is how many bytes of the log l has yet to pass. It is 0 for a link that gets no messages, and for history.
func (p *push) backlog(l *link) int {
	c := &l.push
	moving := p.open(l) && !c.rewind
	if l.sender || !moving && !p.eager(l) { // a new link of the tree counts before it gets messages
		return 0
	}
	at := &c.at
	if from, stands := l.firstWithheld(); stands && p.eager(l) && from.Before(c.at) {
		at = &from
	}
	_, next := p.log.Next(at)
	if next == nil || next.Published < l.since() {
		return 0
	}
	return p.log.Behind(*at)
}

func (p *push) linkUp(l *link) {
	l.push = pushLink{at: p.log.End(), rewind: true, graftedAt: unknown}
}

func (p *push) linkDown(l *link) {
	if l == p.parent {
		p.parent = nil // until the overlay names another
	}
}

// setParent makes l the parent link, which may be nil, and returns the former one.
func (p *push) setParent(l *link) (former *link) {
	former = p.parent
	if l != nil {
		p.doubtBacklog(l)
	}
	p.parent = l
	for _, l := range p.links {
		c := &l.push
		c.rewind = true
		if !c.child {
			c.at = p.log.End() // where a lazy link once stood is no backlog
			c.rewindAt = max(c.rewindAt, p.now+settleFor)
		}
	}
	return former
}

// floodFrom prepares a lazy link to be flooded, from a time on.
func (p *push) floodFrom(l *link, at instant) {
	l.push.at = p.log.End() // where a lazy link once stood is no backlog
	l.push.rewind = true
	l.push.rewindAt = max(l.push.rewindAt, at)
}

// drain has every link pushed all that its far side lacks, from now on.
func (p *push) drain() {
	p.toAll = true
	for _, l := range p.links {
		l.push.rewind = true
		l.push.rewindAt = p.now
		p.release(l)
	}
}

func (p *push) onFollow(l *link) {
	p.doubtBacklog(l)
	l.push.child = true
	l.push.rewind = true
}

func (p *push) onPrune(l *link) {
	l.push.child = false
	l.push.grafted = false
}

// onGraftMark takes one mark of a GRAFT. It says what the far side has, where we may have that wrong.
func (p *push) onGraftMark(l *link, o *origin, seq uint64) {
	v := l.view(o)
	p.openWindow(l, o, seq)
	opening := l.push.graftedAt == unknown && p.now-l.transit.linkedAt < crossingFor
	if opening && l == p.parent && !l.push.child {
		v.sent = max(v.sent, seq)
	} else {
		v.sent = seq
	}
	// What we have announced may have become history since: it was repaired, or the files date it earlier than memory did.
	if !p.tellIfGone(l, o, seq+1) && seq < o.Upto && p.isHistoryAt(l, o) {
		p.sendUpTo(l, wire.AppendSkip, &o.Origin, o.Upto, o.Published)
	}
}

func (p *push) onGraft(l *link) {
	c := &l.push
	if p.now-c.graftedAt < graftAgain {
		c.graftUntil = p.now + graftFor
	}
	c.grafted = true
	c.graftedAt = p.now
	c.rewind = true
}

// deadline is when the cursor of l can move next.
func (p *push) deadline(l *link) instant {
	c := &l.push
	if l.full || !p.open(l) {
		return never
	}
	if c.pages.Waits(&p.log) {
		return never
	}
	if c.rewind {
		return c.rewindAt
	}
	_, next := p.log.Next(&c.at)
	if next == nil {
		return never
	}
	return p.now
}

// advance gives l its turn.
func (p *push) advance(l *link) {
	c := &l.push
	if l.full || !p.open(l) {
		return
	}
	if c.pages.Moved(&p.log) && !c.rewind {
		c.rewind = p.anyInFiles(l)
	}
	if c.rewind && p.now >= c.rewindAt && !p.sendPage(l) {
		p.rewind(l)
	}
	if !c.rewind {
		p.sendSlice(l)
		p.flush(l)
	}
}

// sendSlice sends l what comes next in the log and its far side lacks, up to sliceBytes.
func (p *push) sendSlice(l *link) {
	c := &l.push
	for left := sliceBytes; ; {
		chunk, e := p.log.Next(&c.at)
		if e == nil {
			p.reachEnd(c)
			return
		}
		if left <= 0 {
			break
		}
		c.at.Index++
		left -= p.offer(l, chunk, e)
	}
}

// reachEnd is called when a cursor is at the end of the log.
func (p *push) reachEnd(c *pushLink) {
	if !c.passed && p.now >= c.graftUntil {
		c.grafted = false
	}
	c.rewind = c.passed
	c.passed = false
}

// offer sends a message from the log if the far side lacks it. It returns what that costs of a slice.
func (p *push) offer(l *link, chunk *journal.Chunk, e *journal.Entry) (cost int) {
	o := p.log.Of(e)
	v := &l.views[e.Slot]
	if o == nil || e.Seq <= v.sent || l.skips(e) {
		return skipCost
	}
	if !p.admit(l, chunk, e) {
		p.withhold(l, o, e.Seq)
		return skipCost
	}
	if v.fresh() && e.Seq > 1 {
		p.sendUpTo(l, wire.AppendSkip, o, e.Seq-1, e.Before)
	} else if e.Seq != v.sent+1 && !p.tellHole(l, o, e, v.sent+1) {
		l.push.passed = true // the one before lies elsewhere in the log
		return skipCost
	}
	if e.Flags&journal.Detour != 0 && v.told < e.Seq {
		v.told = o.Upto
		p.sendIHave(l, o, o.Upto)
	}
	v.sent = e.Seq
	v.told = max(v.told, e.Seq)
	p.tellClock(l)
	p.mark(l, o, e.Seq)
	p.sendMessage(l, o, chunk, e)
	p.stats.Relayed++
	return len(chunk.Frame(e))
}

// rewind puts the cursor of l before everything that the far side lacks.
func (p *push) rewind(l *link) {
	c := &l.push
	c.at = p.log.End()
	c.rewind = false
	steps := 0
	for _, o := range p.origins {
		for place, e := range p.log.Back(&o.Origin) {
			if e.Seq <= l.view(o).passed() || steps == rewindSteps || l.skips(e) {
				break
			}
			steps++
			if place.Before(c.at) {
				c.at = place
			}
		}
	}
	if p.anyInFiles(l) { // they follow messages in memory
		c.passed = true
		c.rewindAt = p.now + passEvery
	}
	if steps == rewindSteps {
		c.at = journal.Place{}
		c.rewindAt = p.now + rewindEvery
	}
}
