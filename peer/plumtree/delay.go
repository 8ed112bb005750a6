package plumtree

import "time"

const (
	// graftDelayMin and graftDelayMax bound the graft delay. A busy machine's scheduling looks like loss below the first, and a
	// person notices the second.
	graftDelayMin = 2 * time.Millisecond
	graftDelayMax = 500 * time.Millisecond
	// delayHalfLife is the time after which half of an increase is forgotten.
	delayHalfLife = 20 * time.Second
	// brokenFor is how long the overlay takes to replace a root that failed in silence.
	brokenFor = 7 * time.Second
	// graftBreak is the time without a graft that ends a run of grafts: twice the time that a repeated graft lasts.
	graftBreak = 2 * time.Second
	// slowStep is more than a deep tree takes on a slow LAN.
	slowStep = 30 * time.Millisecond
)

// graftDelay is how long repair waits for an announced message before it grafts. On an idle LAN that is hardly any time. Where
// the processors are busy, or the tree is deep, messages are late, and early grafts make duplicates and more load.
//
//   - It doubles when the tree brings a message that we grafted for, once for each graft.
//   - A broken tree is replaced within seven seconds. So if we graft for that long, with no break of two seconds, the tree is
//     only slow: the delay doubles, plus 30 ms.
//   - The increase halves every 20 seconds, and ends when our links or the tree change.
type graftDelay struct {
	excess    instant // over graftDelayMin, when it was last raised
	raisedAt  instant
	runBegan  instant // the first graft of the current run of grafts
	lastGraft instant
}

// reset starts again. Otherwise a few failures in a row would look like one slow tree.
func (d *graftDelay) reset() {
	d.excess = 0
	d.lastGraft = unknown
}

// at is the delay at a time.
func (d *graftDelay) at(now instant) instant {
	halvings := min((now-d.raisedAt)/delayHalfLife, 60)
	return graftDelayMin + d.excess>>halvings
}

// onGraft notes that a link is grafted. We may never see the copies of a slow tree: the grafted ones travel along it, and meet
// them at other peers.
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

// raise doubles the delay and adds step, at most once for each graft. How late the tree was does not count. Otherwise a
// neighbor that stalled once would delay the messages of the next fault for as long.
func (d *graftDelay) raise(step, now instant) {
	if d.lastGraft > d.raisedAt {
		d.excess = min(2*d.at(now)+step, graftDelayMax) - graftDelayMin
		d.raisedAt = now
	}
}
