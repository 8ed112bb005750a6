package plumtree

import (
	"slices"
	"time"

	"hearsay/peer/journal"
	"hearsay/peer/wire"
)

// measureLag notes whether a link that gets messages is too far behind. History is not owed, and holds nobody back.
func (t *Tree) measureLag(l *link) {
	if l.sender {
		return
	}
	most := t.log.Limit / holdShare
	if l.lags > 0 {
		most /= 2 // or it would be too far behind again at once
	}
	if l.lags = 0; t.eager(l) || t.pushes(l) && !l.rewind { // a new link of the tree, too, before it gets messages
		if _, e := t.log.Next(&l.at); e != nil && e.Published >= l.since && t.log.Behind(l.at) > most {
			l.lags = maxHold
		}
	}
}

// slow returns over how many more links to tell that a peer at the far side of l, or beyond, cannot keep up; 0 if all can.
func (l *link) slow() int { return max(l.lags, l.holds) }

// hold tells each neighbor in the tree whether a peer on our side cannot keep up, if that is news. In a circle the word
// dies out, since it goes one link less far each time.
func (t *Tree) hold() {
	was := t.held
	t.held = slices.ContainsFunc(t.links, func(l *link) bool { return l.slow() > 0 })
	if !t.held && !was {
		return
	}
	if !was {
		t.stats.Limits["hold"]++
	}
	for _, l := range t.links {
		hops := 0
		for _, m := range t.links {
			if m != l && t.eager(l) {
				hops = max(hops, m.slow()-1)
			}
		}
		if hops != l.held {
			l.held = hops
			t.send(l, wire.AppendHold(nil, hops))
		}
	}
}

// paced reports whether a message may be published now. While somebody cannot keep up, all publishers together may say
// holdRate. They never stop, so a peer that takes nothing, or lies, costs the others little.
func (t *Tree) paced(size int) bool {
	if !t.held || t.leaving {
		return true
	}
	if t.now < t.paceAt {
		return false
	}
	speakers := 1
	for _, o := range t.origins {
		if speakers < maxSharers && !o.Own && o.taken > 0 && t.now-o.touched < time.Second {
			speakers++
		}
	}
	t.paceAt = max(t.paceAt, t.now-paceSlack) + min(instant(speakers*(size+journal.EntryBytes))*time.Second/holdRate, maxPause)
	return true
}
