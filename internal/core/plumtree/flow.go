package plumtree

import (
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"
)

// flow applies backpressure: it slows publishers down while some peer cannot keep up. So even a
// burst that is larger than a log loses nothing. The log must only hold what is sent before the
// HOLD frame arrives, which is a few megabytes per link.
//
//   - A link starts to lag when its cursor is a sixteenth of the log behind, and stops at half that
//     distance. History does not count.
//   - While a link lags, we send HOLD 31 on every other eager link. A peer that receives HOLD n
//     sends HOLD n-1 on its other eager links, so the signal dies out in a cycle. HOLD 0 ends the
//     backpressure. Only changes are sent.
//   - While one of our links lags or has sent HOLD, this peer is throttled (Stats.Limits["hold"]).
//     All publishers together then publish 1 MiB per second. The rate is divided equally among
//     those that published in the last second.
//   - Publishers never stop completely, so a stalled or lying peer does limited harm to the others.
type flow struct {
	*shared
	push      *push
	held      bool    // held is true while publishing at this peer is throttled.
	publishAt instant // While throttled, this peer publishes nothing before publishAt.
}

// flowLink is the flow control state of one link.
type flowLink struct {
	lags  bool // The link's push cursor is too far behind the end of the log.
	heard int  // heard is the hop count in the last HOLD frame received.
	told  int  // told is the hop count in the last HOLD frame sent.
}

const (
	// A link throttles publishers when it is more than 1/holdShare of the log behind. That is
	// seconds before messages would be lost, and little enough that other messages do not wait long
	// behind a burst.
	holdShare = 16
	// maxHold is the hop limit of a HOLD frame. A tree of ten thousand peers is less than half as
	// deep.
	maxHold = 32
	// holdRate is the combined rate of all publishers while throttled, in bytes per second: about
	// 6,000 short messages. A peer that reads more slowly than this loses messages once the logs
	// are full.
	holdRate = 1 << 20
	// sharerFor is how long a publisher keeps its share of holdRate after its last message.
	sharerFor = time.Second
	// maxSharers limits the number of publishers that share holdRate. A neighbor could otherwise
	// invent thousands of publishers and starve the real ones.
	maxSharers = 256
	// maxPause is the longest that a throttled publisher waits after one message.
	maxPause = 500 * time.Millisecond
	// paceSlack is how much unused time a throttled publisher may save up and spend in a burst.
	paceSlack = 10 * time.Millisecond
)

// hops returns the remaining hop count of the backpressure from this link. It is 0 if the neighbor
// and all peers behind it keep up.
func (f *flowLink) hops() int {
	if f.lags {
		return maxHold
	}
	return f.heard
}

func (f *flow) onHold(l *link, hops int) { l.flow.heard = min(hops, maxHold) }

// measure updates whether the push cursor of l is too far behind.
func (f *flow) measure(l *link) {
	if l.push.pages.Open() && f.push.open(l) {
		return
	}
	most := f.log.Limit / holdShare
	if l.flow.lags {
		most /= 2 // Hysteresis: otherwise the link would lag again immediately.
	}
	l.flow.lags = f.push.backlog(l) > most
}

// advance sends HOLD on each eager link whose hop count has changed. HOLD says that a peer on our
// side of the link cannot keep up.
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

// hopsFor returns the hop count for a HOLD frame on l. Zero means no backpressure.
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

// admit reports whether a message of size bytes may be published now. If so, it charges the message
// to our share of holdRate.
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

// HeldBy returns the link toward the nearest peer that slows the publishers down, or 0 if there is no
// backpressure. lags is true if that link itself has the backlog.
func (t *Tree) HeldBy() (conn wire.Conn, lags bool) {
	if !t.flow.held {
		return 0, false
	}
	most := 0
	for _, l := range t.links {
		if hops := l.flow.hops(); hops > most {
			most = hops
			conn = l.conn
			lags = l.flow.lags
		}
	}
	return conn, lags
}
