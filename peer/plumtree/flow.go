package plumtree

import (
	"slices"
	"time"

	"hearsay/peer/journal"
	"hearsay/peer/wire"
)

// flow slows publishers down while a peer cannot keep up. So a burst that is larger than a log loses nothing, if the log can
// hold what is sent before the word arrives: some megabytes for each link.
//
//   - A link lags when its cursor is a sixteenth of the log behind, and until it is half as far behind. History does not count.
//   - While a link lags, every other eager link is told HOLD 31. A peer that is told HOLD n tells its other eager links
//     HOLD n-1, so in a circle the word dies out. HOLD 0 ends it. Only a change is told.
//   - While a link of ours lags or says HOLD, we are held back ("hold"). All publishers together then publish 1 MiB a second.
//     Each takes its part, by the number of those that published in the last second.
//   - Publishers never stop, so a peer that takes nothing, or lies, costs the others little.
type flow struct {
	*shared
	push      *push
	held      bool    // we are held back
	publishAt instant // while we are, nothing is published before
}

// flowLink is what flow knows of one link.
type flowLink struct {
	lags  bool // its cursor is too far behind
	heard int  // the hops of its last HOLD
	told  int  // the hops of ours
}

const (
	// holdShare of the log is how far a link may be behind before it holds publishers back: seconds before messages are
	// lost, and so little that others do not wait long behind a burst.
	holdShare = 16
	// maxHold is how many links a HOLD goes. The tree of ten thousand peers is not half as deep.
	maxHold = 32
	// holdRate is what all publishers together may publish in a second while a peer cannot keep up, in bytes: some 6,000
	// short messages. A peer that takes less loses messages when the logs are full.
	holdRate = 1 << 20
	// sharerFor is how long after its last message a publisher has a part of holdRate.
	sharerFor = time.Second
	// maxSharers is how many publishers share it at most. A neighbor can invent thousands, and would silence the others.
	maxSharers = 256
	// maxPause is how long a publisher that is held back waits after one message, at most.
	maxPause = 500 * time.Millisecond
	// paceSlack is how long a publisher that is held back may have published less than its part, and make up for it.
	paceSlack = 10 * time.Millisecond
)

// hops is over how many more links to tell that a peer at the far side, or beyond, cannot keep up. It is 0 if all can.
func (f *flowLink) hops() int {
	if f.lags {
		return maxHold
	}
	return f.heard
}

func (f *flow) onHold(l *link, hops int) { l.flow.heard = min(hops, maxHold) }

// measure notes whether l lags.
func (f *flow) measure(l *link) {
	if l.push.pages.Open() && f.push.open(l) {
		return
	}
	most := f.log.Limit / holdShare
	if l.flow.lags {
		most /= 2 // or it would lag again at once
	}
	l.flow.lags = f.push.backlog(l) > most
}

// advance tells each eager link whether a peer on our side cannot keep up, if that has changed.
func (f *flow) advance() {
	wasHeld := f.held
	f.held = slices.ContainsFunc(f.links, func(l *link) bool { return l.flow.hops() > 0 })
	if !f.held && !wasHeld {
		return
	}
	if !wasHeld {
		f.stats.Limits["hold"]++
	}
	for _, l := range f.links {
		hops := f.hopsFor(l)
		if hops != l.flow.told {
			l.flow.told = hops
			f.send(l, wire.AppendHold(nil, hops))
		}
	}
}

// hopsFor is what a HOLD on l has to say.
func (f *flow) hopsFor(l *link) (hops int) {
	if !f.push.eager(l) {
		return 0
	}
	for _, other := range f.links {
		if other != l {
			hops = max(hops, other.flow.hops()-1)
		}
	}
	return hops
}

// admit reports whether a message of a size may be published now, and charges it to our part.
func (f *flow) admit(size int) bool {
	if !f.held {
		return true
	}
	if f.now < f.publishAt {
		return false
	}
	cost := instant(f.sharers()*(size+journal.EntryBytes)) * time.Second / holdRate
	f.publishAt = max(f.publishAt, f.now-paceSlack) + min(cost, maxPause)
	return true
}

// sharers is how many publishers share holdRate, this one included.
func (f *flow) sharers() int {
	n := 1
	for _, o := range f.origins {
		if !o.Own && o.taken > 0 && f.now-o.movedAt < sharerFor {
			n++
		}
	}
	return min(n, maxSharers)
}
