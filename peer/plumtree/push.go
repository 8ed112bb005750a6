package plumtree

import (
	"time"

	"hearsay/peer/journal"
	"hearsay/peer/wire"
)

// push sends l what comes next in the log and its far side lacks, up to sliceBytes.
func (t *Tree) push(l *link) {
	for left, relayed := sliceBytes, t.stats.Relayed; ; {
		c, e := t.log.Next(&l.at)
		if e == nil {
			l.grafted, l.rewind, l.passed = l.grafted && (l.passed || t.now < l.until), l.passed, false
			break
		}
		if left <= 0 {
			if !t.eager(l) && !t.leaving && t.stats.Relayed > relayed {
				l.pushAt = t.now + slicePause
			}
			break
		}
		l.at.Index++
		left -= t.offer(l, t.log.Of(e), c, e)
	}
	t.flush(l)
}

// offer sends a message of o from the log if the far side lacks it. It returns what that costs of a slice; to pass a
// message over costs something, too, so that no turn takes long.
func (t *Tree) offer(l *link, o *journal.Origin, c *journal.Chunk, e *journal.Entry) (cost int) {
	v := &l.views[e.Slot]
	if o == nil || e.Seq <= v.sent || l.skips(e) {
		return 4
	}
	if v.fresh() && e.Seq > 1 {
		t.sendUpTo(l, wire.AppendSkip, o, e.Seq-1, e.Before)
	} else if e.Seq != v.sent+1 && !t.tellHole(l, o, e, v.sent+1) { // the one before lies elsewhere in the log
		l.passed = true
		return 4
	}
	if e.Flags&journal.Detour != 0 && v.told < e.Seq { // or the far side would think that the tree works, but slowly
		v.told = o.Upto
		t.send(l, wire.AppendIHave(nil, []wire.Mark{t.mark(l, o, o.Upto)}))
	}
	v.sent, v.told = e.Seq, max(v.told, e.Seq)
	t.tellClock(l)
	t.mark(l, o, e.Seq)
	if !l.frames.Add(c, e) {
		t.flush(l)
		l.frames.Add(c, e)
	}
	t.stats.Relayed++
	return len(c.Frame(e))
}

// clock is what our own clock shows at x. It began a retention window before we did, so that it has a time for all that is
// kept.
func (t *Tree) clock(x instant) time.Duration { return x + t.cfg.Retain + time.Millisecond - 1 }

// mark returns the mark for a message of o. First it tells the far side our number for o, if it does not know it.
func (t *Tree) mark(l *link, o *journal.Origin, seq uint64) wire.Mark {
	if v := &l.views[o.Slot]; !v.named {
		v.named = true
		t.send(l, wire.AppendNamed(nil, wire.Named{Number: o.Slot, Origin: o.ID, Name: o.Name}))
	}
	return wire.Mark{Number: o.Slot, Seq: seq}
}

// tellClock tells the far side our clock, if it was not told lately.
func (t *Tree) tellClock(l *link) {
	if t.now-l.clock >= clockEvery {
		l.clock = t.now
		t.send(l, wire.AppendClock(nil, t.now+t.cfg.Retain))
	}
}

// send sends a small frame, in its place among the messages.
func (t *Tree) send(l *link, frame []byte) {
	t.flush(l)
	t.out.Sends = append(t.out.Sends, Send{l.conn, frame})
}

// flush sends the messages that offer has gathered.
func (t *Tree) flush(l *link) {
	if b := l.frames.Take(); b != nil {
		t.out.Sends = append(t.out.Sends, Send{l.conn, b})
	}
}

// rewindLink puts the cursor of l before everything that the far side lacks.
func (t *Tree) rewindLink(l *link) {
	l.at, l.rewind = t.log.End(), false
	steps := 0
	for _, o := range t.origins {
		for p, e := range t.log.Back(&o.Origin) {
			if e.Seq <= l.views[o.Slot].sent || steps == rewindSteps || l.skips(e) {
				break
			}
			if steps++; p.Before(l.at) {
				l.at = p
			}
		}
	}
	if steps == rewindSteps {
		l.at, l.rewindAt = journal.Place{}, t.now+rewindEvery
	}
}
