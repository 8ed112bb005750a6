package node

import (
	"slices"
	"time"

	"hearsay/peer/journal"
)

// With many subscriptions, a turn gives messages only to those for which the router has some. The others are spared for a moment,
// and then jump over all that has come at once. So a thousand idle readers cost the messages of others almost nothing.

const (
	// spareFrom is from how many subscriptions on idle ones are spared. To look at fewer costs less than the timer.
	spareFrom = 16
	// spareFor is how late an idle subscription may learn of a loss, or of a value that came by no message.
	spareFor = 100 * time.Millisecond
)

// sparing is the loop's account of that.
type sparing struct {
	filledAt time.Time // when all subscriptions last read
	until    time.Time // when they must again; zero if none has been spared since

	byReader map[*journal.Reader]*Subscription // all subscriptions
}

// addSubscription has the turns serve s, whose reader is set.
func (n *Node) addSubscription(s *Subscription) {
	if n.sparing.byReader == nil {
		n.sparing.byReader = map[*journal.Reader]*Subscription{}
	}
	n.sparing.byReader[&s.reader] = s
	n.subs = append(n.subs, s)
	n.router.Add(&s.reader)
}

// removeSubscription undoes addSubscription.
func (n *Node) removeSubscription(s *Subscription) {
	delete(n.sparing.byReader, &s.reader)
	n.subs = slices.DeleteFunc(n.subs, func(other *Subscription) bool { return other == s })
	n.router.Remove(&s.reader)
}

// fillAll gives each subscription what comes next, or spares it.
func (n *Node) fillAll() {
	log := n.mesh.Log()
	if n.sparing.until.IsZero() {
		n.router.Route(log)
	} else {
		n.router.Extend(log)
	}
	defer n.router.Done()
	var until time.Time
	if len(n.subs) >= spareFrom {
		until = n.spareUntil()
	}
	n.sparing.until = until
	if until.IsZero() {
		for _, s := range n.subs {
			n.fill(s)
		}
		return
	}
	for _, r := range n.router.Busy(log) {
		n.fill(n.sparing.byReader[r])
	}
}

// spareUntil is until when idle subscriptions need not read. It is zero if they must now.
func (n *Node) spareUntil() time.Time {
	now := n.clock.now()
	until := n.sparing.filledAt.Add(spareFor)
	if now.Before(until) && n.router.Spares(n.mesh.Log()) {
		return until
	}
	n.sparing.filledAt = now
	return time.Time{}
}

// fillSpared has the subscriptions read that are being spared.
func (n *Node) fillSpared() {
	if !n.sparing.until.IsZero() {
		n.sparing.filledAt = time.Time{}
		n.fillAll()
	}
}
