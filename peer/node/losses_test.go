package node

import (
	"testing"
	"time"
)

func TestAGapIsAKnownLossOnlyIfAMessageIsKnownToBeGone(t *testing.T) {
	withReaderLAN(t, 2, time.Minute, func(l *readerLAN) {
		position := l.leave()
		want := func(known, possible uint64) {
			l.t.Helper()
			n := l.add(nil)
			l.want(l.resume(n, position))
			if m := n.mustStatus().Messages; m.Gaps != 1 || m.KnownLosses != known || m.PossibleLosses != possible {
				l.t.Errorf("%d gaps, %d known and %d possible losses; want 1, %d and %d", m.Gaps, m.KnownLosses, m.PossibleLosses, known, possible)
			}
		}
		stranger := l.add(nil) // The position has no mark of it, so its messages cannot be counted.
		time.Sleep(5 * time.Second)
		l.publish(stranger, "expires")
		time.Sleep(90 * time.Second)
		want(1, 0)
		for len(l.nodes) > 0 {
			l.kill(l.nodes[0])
		}
		want(0, 1)
	})
}
