package plumtree

import (
	"math"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/planted"
)

// A message is speculative if the neighbor may also be receiving it on another link. Such messages
// are limited by a send window with slow start. Other messages have no window.
//
//   - A message is speculative in four cases. It left the tree somewhere on its path (a detour).
//     The link is lazy. We already had the message when the link became eager or was grafted. Or
//     the neighbor itself pushes that origin's messages to us.
//   - For each origin, we push up to 8 KiB of speculative messages. We withhold further messages
//     and only announce them, until the neighbor grafts or gets them elsewhere.
//   - A GRAFT opens a window of 16 KiB, or at least one message, for each origin that it names. It
//     doubles the window if the last one was used up and fully received. The window closes when the
//     graft ends.
//   - A message that is not speculative resets the window.
//   - Messages withheld on an eager link count as its backlog, so they can throttle publishers
//     (flow.go).
//   - An eager link has no window once the neighbor has measured that its connection is fast.
//     Duplicates cost little there, and a graft for each window would turn all later messages into
//     detours. A lazy link keeps its window, since the tree delivers the same messages.
//   - Transient messages, and those of a send-only peer, have no window.

const (
	// speculativeBytes is the initial send window for messages that the neighbor may also be
	// receiving on another link. It holds dozens of short messages, which can then cross a broken
	// tree without a graft at each hop. Sending it takes 30 ms at 2 Mbit/s.
	// Stats.Limits["withheld"] counts how often a window was used up.
	speculativeBytes = 8 << 10
	// maxDoublings limits the window to 128 MiB. At that size, the round trip of a graft is
	// negligible.
	maxDoublings = 14
	// headerBytes is the approximate size of a MSG frame without its body.
	headerBytes = 32
)

// onDescribed is called when the neighbor on l has reported its properties. If it is an eager
// neighbor and has measured a fast connection, it needs no send window, so the messages that were
// held back are sent.
func (p *push) onDescribed(l *link) {
	if !l.far.Windowed && l.push.withholds && p.eager(l) {
		p.release(l)
		l.push.rewind = true
	}
}

// pushView is the send window of one origin at one neighbor.
type pushView struct {
	speculative uint64 // The neighbor may also be receiving the messages up to this one on another link.
	withheld    uint64 // withheld is the last message that we announced instead of pushing it.
	spent       int32  // spent is the number of bytes of the window that are used.
	doublings   uint8  // doublings is how often the window has doubled. It is 0 until a GRAFT opens it.
}

// passed returns the highest sequence number that we have pushed or withheld, or that the neighbor
// already has.
func (v *view) passed() uint64 { return max(v.sent, v.push.withheld) }

// onPushed is called when the neighbor has pushed us a message of this origin. The neighbor
// evidently gets that origin from another peer. So the send window applies to all of the origin's
// messages, until the neighbor grafts.
func (v *pushView) onPushed() { v.speculative = math.MaxUint64 }

// limitBacklog applies the send window to all messages that are now in the log. It is called just
// before l becomes eager, because the neighbor's previous links may already have queued those
// messages for it.
func (p *push) limitBacklog(l *link) {
	if p.eager(l) {
		return
	}
	for _, o := range p.origins {
		v := &l.view(o).push
		v.speculative = o.Upto
		v.withheld = 0 // A neighbor that has no window on an eager link must get the withheld messages now.
	}
}

// openWindow opens or doubles the send window of o on l. It is called for each mark of a GRAFT
// frame.
func (p *push) openWindow(l *link, o *origin, mark uint64) {
	v := l.view(o)
	doublings := uint8(1)
	if v.push.withheld > v.sent && mark >= v.sent {
		doublings = min(v.push.doublings+1, maxDoublings)
		l.push.rewindAt = min(l.push.rewindAt, p.now) // Otherwise each window of a long backlog would wait for rewindEvery.
	}
	v.push = pushView{speculative: o.Upto, doublings: doublings}
}

// isSpeculative reports whether a message counts against the window of l.
func (p *push) isSpeculative(l *link, e *journal.Entry) bool {
	switch {
	case p.toAll || p.cfg.Flood || planted.On(planted.IgnoreFullLine):
		return false
	case !p.eager(l):
		return l.takesNotes
	}
	return l.far.Windowed && (e.Flags&journal.Detour != 0 || e.Seq <= l.views[e.Slot].push.speculative)
}

// admit reports whether message e may be pushed on l. If the neighbor may also be receiving e on
// another link, e must fit the send window of its origin on l, and is charged to it. The charge is
// the payload size plus headerBytes. The real frame length includes trace context, so using it
// would let tracing change the peer's behavior.
func (p *push) admit(l *link, chunk *journal.Chunk, e *journal.Entry) bool {
	v := &l.views[e.Slot]
	w := &v.push
	if w.withheld > v.sent {
		return false
	}
	if !p.isSpeculative(l, e) {
		w.spent = 0
		w.doublings = 0
		return true
	}
	spent := w.spent + int32(len(chunk.Text(e))+headerBytes)
	asked := l.push.grafted && w.doublings > 0
	fits := spent <= speculativeBytes || asked && (spent <= speculativeBytes<<w.doublings || w.spent == 0)
	if !fits {
		return false
	}
	w.spent = spent
	return true
}

// withhold announces a message instead of pushing it. The first IHAVE is sent even if the neighbor
// knows that mark, because it signals that no more messages follow.
func (p *push) withhold(l *link, o *journal.Origin, seq uint64) {
	v := &l.views[o.Slot]
	first := v.push.withheld <= v.sent
	if first {
		p.stats.Limits["withheld"]++
	}
	if first || v.told < seq {
		v.told = max(v.told, o.Upto)
		p.sendIHave(l, o, o.Upto)
	}
	if _, stands := l.firstWithheld(); !stands {
		l.push.withheldAt = l.push.at
		l.push.withheldOf = o.Slot
	}
	v.push.withheld = max(v.push.withheld, seq)
	l.push.withholds = true
}

// firstWithheld returns the log position at which l began to withhold an origin, and whether it
// still withholds that origin.
func (l *link) firstWithheld() (journal.Place, bool) {
	c := &l.push
	return c.withheldAt, c.withholds && l.views[c.withheldOf].push.withheld > l.views[c.withheldOf].sent
}

// release clears the record of withheld messages on l, so that the push cursor considers them
// again.
func (p *push) release(l *link) {
	l.push.withholds = false
	for i := range l.views {
		l.views[i].push.withheld = 0
	}
}
