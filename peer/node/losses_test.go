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

func TestTheLogExplainsALossAndNamesTheReader(t *testing.T) {
	for reader, want := range map[string]string{
		"":        `all peers that had them died" missed=2`,
		"billing": `the remaining ones" missed=2 reader=billing`,
	} {
		withReaderLAN(t, 2, time.Minute, func(l *readerLAN) {
			publisher := l.nodes[0]
			away := l.nodes[1]
			if reader != "" {
				sub, err := away.Listen(ListenOptions{Name: reader})
				must(l.t, err)
				defer sub.Close()
				go func() {
					for range sub.All(l.t.Context()) {
					}
				}()
			}
			l.publish(publisher, "arrives")
			l.isolate(away)
			time.Sleep(10 * time.Second)
			l.publish(publisher, "expires", "expires too")
			time.Sleep(90 * time.Second)
			l.net.partition(nil)
			l.until(2*time.Minute, "a mesh", l.meshed)
			l.publish(publisher, "arrives again")
			l.until(time.Minute, "the log has "+want, func() bool { return l.log.has(want) })
		})
	}
}
