package plumtree

import "time"

const (
	// graftDelayMin and graftDelayMax bound the graft delay. Below the minimum, scheduling delays
	// on a busy machine look like loss. Above the maximum, a person notices the wait.
	graftDelayMin = 2 * time.Millisecond
	graftDelayMax = 500 * time.Millisecond
	// delayHalfLife is the half-life of an increase in the graft delay.
	delayHalfLife = 20 * time.Second
	// brokenFor is how long the overlay takes to replace a root that failed in silence.
	brokenFor = 7 * time.Second
	// graftBreak is the time without a graft that ends a series of grafts. It is twice graftFor,
	// the time for which a repeatedly grafted link keeps pushing without another graft.
	graftBreak = 2 * time.Second
	// slowStep is added to the graft delay when the tree is slow. It exceeds the delivery time of a
	// deep tree on a slow LAN.
	slowStep = 30 * time.Millisecond
)

// graftDelay is how long repair waits for an announced message before it grafts. On an idle LAN it
// is 2 ms. It must grow when CPUs are busy or the tree is deep, because messages are then late, and
// early grafts add duplicates and load.
//
//   - The delay doubles when the tree delivers a message that we grafted for, at most once per
//     graft.
//   - A broken tree is replaced within seven seconds. So if we graft for that long, with no break
//     of two seconds, the tree is only slow: the delay doubles, plus 30 ms.
//   - The increase halves every 20 seconds, and ends when our links or the tree change.
type graftDelay struct {
	excess    instant // excess is the delay above graftDelayMin at the time of the last increase.
	raisedAt  instant
	runBegan  instant // runBegan is the time of the first graft in the current series.
	lastGraft instant
}

// reset returns the delay to its minimum. Without a reset, several consecutive failures would look
// like one slow tree.
func (d *graftDelay) reset() {
	d.excess = 0
	d.lastGraft = unknown
}

// at returns the graft delay at time now.
func (d *graftDelay) at(now instant) instant {
	halvings := min((now-d.raisedAt)/delayHalfLife, 60)
	return graftDelayMin + d.excess>>halvings
}

// onGraft records a graft, and raises the delay if grafts have continued for longer than brokenFor.
// The delay cannot rely on duplicates alone. We forward a grafted message along the tree, so it may
// meet the slow copy at another peer, and we never see a duplicate.
func (d *graftDelay) onGraft(now instant) {
	if now-d.lastGraft > graftBreak {
		d.runBegan = now
	}
	d.lastGraft = now
	if now-d.runBegan > brokenFor {
		d.runBegan = now
		d.raise(slowStep, now)
	}
}

// raise doubles the delay and adds step, at most once per graft. The increase does not depend on
// how late the message was. Otherwise one stall of a neighbor would delay recovery from the next
// fault by the length of that stall.
func (d *graftDelay) raise(step, now instant) {
	if d.lastGraft > d.raisedAt {
		d.excess = min(2*d.at(now)+step, graftDelayMax) - graftDelayMin
		d.raisedAt = now
	}
}
