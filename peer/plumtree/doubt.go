package plumtree

import (
	"math"
	"time"

	"hearsay/peer/journal"
	"hearsay/peer/planted"
)

// What is pushed cannot be taken back, and a narrow line needs seconds to show that it was needless. So messages that the far side may
// be getting on another link have a window, with a slow start. The others have none.
//
//   - These are in doubt: a detour, all on a lazy link, what we had when the link became eager or was grafted, and an origin that the
//     far side pushes to us.
//   - A link gets 8 KiB of one origin in doubt. Further messages are withheld: it gets their marks, until it grafts or has them.
//   - A GRAFT opens a window of 16 KiB, or one message, for each origin that it names. It doubles a window that was used up and has
//     arrived. When the graft ends, so does that window.
//   - A message that is not in doubt ends the count.
//   - What an eager link withholds is its backlog, so publishers are held back for it (flow.go).
//   - No link has a window in a rush: for a second after our log has grown at 4 MiB a second. A graft for each window would make
//     all later messages detours. A narrow line ends the rush, since it holds publishers back.
//   - A neighbor of an earlier release does not graft again at once. It has a window only as a lazy link on our full line (congestion.go).

const (
	// doubtBytes is enough for dozens of short messages, which then pass a broken tree without a graft at each hop. It takes 30 ms
	// at 2 Mbit/s ("withheld").
	doubtBytes = 8 << 10
	// maxDoublings makes the largest window 128 MiB, beside which the round trip of a graft is nothing.
	maxDoublings = 14
	// rushBytes within rushWithin are four times what publishers send that are held back. rushFor outlasts their short holds.
	rushBytes  = 512 << 10
	rushWithin = 125 * time.Millisecond
	rushFor    = time.Second
)

// rush measures how fast the log grows.
type rush struct {
	from  journal.Place // the end of the log
	at    instant       // at this time
	until instant       // when the rush ends
}

// watchRush is called in each turn, before the links get theirs.
func (p *push) watchRush() {
	r := &p.rush
	if p.now-r.at < rushWithin && r.from != (journal.Place{}) {
		if _, e := p.log.Next(&r.from); e == nil || p.log.Behind(r.from) < rushBytes {
			return
		}
		r.until = p.now + rushFor
		for _, l := range p.links {
			if l.push.withholds {
				p.release(l)
				l.push.rewind = true
			}
		}
	}
	r.from = p.log.End()
	r.at = p.now
}

// pushView is the window of one origin at one neighbor.
type pushView struct {
	doubtful  uint64 // the messages up to this one are in doubt
	withheld  uint64 // the last message that it was only told of
	spent     int32  // bytes of the window
	doublings uint8  // of the window; 0 if no GRAFT has opened it
}

// passed is the last message that a cursor need not look at again.
func (v *view) passed() uint64 { return max(v.sent, v.push.withheld) }

// onPushed is called when the far side has pushed us a message. It has another source, at least until it grafts.
func (v *pushView) onPushed() { v.doubtful = math.MaxUint64 }

// doubtBacklog is called before l becomes eager. Its far side's former links may have queued all that it lacks.
func (p *push) doubtBacklog(l *link) {
	if p.eager(l) {
		return
	}
	for _, o := range p.origins {
		v := &l.view(o).push
		v.doubtful = o.Upto
		v.withheld = 0 // a neighbor of an earlier release is due them now
	}
}

// openWindow is called for a mark of a GRAFT.
func (p *push) openWindow(l *link, o *origin, mark uint64) {
	v := l.view(o)
	doublings := uint8(1)
	if v.push.withheld > v.sent && mark >= v.sent {
		doublings = min(v.push.doublings+1, maxDoublings)
	}
	v.push = pushView{doubtful: o.Upto, doublings: doublings}
	l.push.openedAt = p.now
}

// shrinkWindows is called for a PRUNE: the far side has got duplicates.
func (p *push) shrinkWindows(l *link) {
	for i := range l.views {
		v := &l.views[i].push
		v.doublings = min(v.doublings, 1)
	}
}

// inDoubt reports whether a message counts against the window of l.
func (p *push) inDoubt(l *link, e *journal.Entry) bool {
	switch {
	case p.toAll || p.cfg.Flood || p.now < p.rush.until || planted.On(planted.IgnoreFullLine):
		return false
	case !p.eager(l):
		return l.far.Answers || p.now < p.congestedUntil
	}
	return l.far.Answers && (e.Flags&journal.Detour != 0 || e.Seq <= l.views[e.Slot].push.doubtful)
}

// admit charges a message to the window of l, and reports whether it may be pushed. The length of the frame does not count, or
// tracing would change what a peer does.
func (p *push) admit(l *link, chunk *journal.Chunk, e *journal.Entry) bool {
	v := &l.views[e.Slot]
	w := &v.push
	if w.withheld > v.sent {
		return false
	}
	if !p.inDoubt(l, e) {
		w.spent = 0
		w.doublings = 0
		return true
	}
	spent := w.spent + int32(len(chunk.Text(e))+headerBytes)
	asked := l.push.grafted && w.doublings > 0
	fits := spent <= doubtBytes || asked && (spent <= doubtBytes<<w.doublings || w.spent == 0)
	if !fits {
		return false
	}
	w.spent = spent
	return true
}

// withhold announces a message in place of pushing it. The first IHAVE goes out even if it is no news, since it says that no more follows.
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

// firstWithheld is where the cursor of l began to withhold an origin, and whether it still does.
func (l *link) firstWithheld() (journal.Place, bool) {
	c := &l.push
	return c.withheldAt, c.withholds && l.views[c.withheldOf].push.withheld > l.views[c.withheldOf].sent
}

// release forgets what was withheld from l, so that its cursor comes back to it.
func (p *push) release(l *link) {
	l.push.withholds = false
	for i := range l.views {
		l.views[i].push.withheld = 0
	}
}
