package overlay

import (
	"slices"
	"time"

	"hearsay/internal/core/wire"
)

// Pings and root beacons wait in the same queues as messages. So a link has a backlog if it is alive but has not answered a
// ping for a second. A peer keeps its parent link in the tree while the backlog explains why that link's beacons are late.
// Switching would be wasteful: the new parent would resend every message that is still queued at the old parent.

const (
	// maxUnanswered is the maximum number of unanswered pings that are tracked for a link: one minute's worth. Each one
	// extends how long we wait for the link's root beacons, so this also caps that wait.
	maxUnanswered = 60
	// slowedMin is the minimum increase in round-trip time that indicates a saturated network connection. Even with fair
	// queueing, a ping waits for one packet, and a packet takes this long at 6 Mbit/s.
	slowedMin = 2 * time.Millisecond
)

// backlog estimates from a link's pings how much data is queued on the link.
type backlog struct {
	unanswered []uint64      // the nonces of the periodic pings that have no pong yet, oldest first
	found      bool          // the link had a backlog when the last periodic ping was sent
	narrow     bool          // the neighbor has reported that it measured low bandwidth (a narrow line)
	lastRTT    time.Duration // zero until measured
	leastRTT   time.Duration
}

// Took is called when bytes arrive on a connection. It reports whether the connection had a backlog when the last ping was
// sent.
func (o *Overlay) Took(id wire.Conn, _ int) (backlog bool) {
	c := o.conn(id)
	return c != nil && c.backlog.found
}

func (b *backlog) onPingSent(nonce uint64) {
	if len(b.unanswered) < maxUnanswered {
		b.unanswered = append(b.unanswered, nonce)
	}
}

func (b *backlog) onPong(nonce uint64) {
	b.unanswered = slices.DeleteFunc(b.unanswered, func(sent uint64) bool { return sent <= nonce })
}

func (b *backlog) onRoundTrip(rtt time.Duration) {
	if b.lastRTT == 0 || rtt < b.leastRTT {
		b.leastRTT = rtt
	}
	b.lastRTT = rtt
}

// beacons returns how many root beacons may be waiting in the link's queues. The newest unanswered ping is not counted, because
// it may have been sent only just now.
func (b *backlog) beacons() uint64 {
	queued := time.Duration(max(len(b.unanswered)-1, 0)) * pingEvery
	return uint64((queued + beaconEvery - 1) / beaconEvery)
}

// isSlowed reports whether the link's round-trip time has grown. It is called when the next ping is due, so any unanswered ping
// counts as slow.
func (b *backlog) isSlowed() bool { return len(b.unanswered) > 0 || b.lastRTT-b.leastRTT >= slowedMin }
