package watch

import (
	"slices"
	"time"

	"hearsay/lab/internal/fleet"
)

// A peer's absence and its return are two faults, each with its own result and trace. This file
// relates them.

// noteReturn tells the open faults which of their peers the fault ret brings back. From then on, a
// whole mesh says nothing about a recovery without those peers.
func (fl *faultLog) noteReturn(ret *Fault) {
	if !returns(ret.Kind) {
		return
	}
	fl.openFaults(func(f *Fault) {
		// The lab sees a return late unless it has caused it. So the peer may have taken part in what
		// looked like a recovery without it.
		timed := f.Healed >= 0 && len(f.unnoticed) == 0 && !ret.Observed
		if timed {
			return
		}
		for _, peer := range f.Peers {
			if ret.undoes(f, peer) && !slices.Contains(f.back, peer) {
				f.back = append(f.back, peer)
				fl.faults.touch(f.Number)
			}
		}
	})
}

// undoes reports whether f ends what an earlier fault did to a peer.
func (f *Fault) undoes(earlier *Fault, peer int) bool {
	if earlier.cuts() && !earlier.Observed {
		return f.Kind == fleet.Heal && !f.Observed
	}
	return (earlier.deadly() || earlier.silent()) && slices.Contains(f.Peers, peer)
}

// absentSince returns the earliest time at which a dial can belong to a peer's return.
func (fl *faultLog) absentSince(ret *Fault, peer int) time.Time {
	for _, f := range slices.Backward(fl.faults.list) {
		if f.Number < ret.Number && slices.Contains(f.Peers, peer) && ret.undoes(&f, peer) {
			return later(f.at, f.lastNoticeAt)
		}
	}
	return ret.knownAt.Add(-announcedFor)
}

// dateReturn moves an observed return back to the first successful dial of one of its peers.
func (fl *faultLog) dateReturn(f *Fault, moves []move) {
	if !f.Observed || !returns(f.Kind) {
		return
	}
	for _, peer := range f.Peers {
		since := fl.absentSince(f, peer)
		for _, x := range moves {
			linked := x.outcome == dialLinked && (x.peer == peer || fl.roster.numberOf(x.far) == peer)
			// Peers that leave together may dial each other after the last survivor has noticed.
			stale := fl.roster.endedBefore(x.far, f.at)
			if linked && !stale && x.start.After(since) && x.start.Before(f.at) {
				fl.moveStart(f, x.start)
			}
		}
	}
}
