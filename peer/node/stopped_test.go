package node

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// wantStopped checks that a read is complete, and which stopped machines it names.
func (n *testNode) wantStopped(t *testing.T, options ListenOptions, want ...string) {
	t.Helper()
	options.ToEnd = options.Until.IsZero()
	sub, err := n.Listen(options)
	must(t, err)
	defer sub.Close()
	for range sub.All(t.Context()) {
		continue
	}
	must(t, sub.Err())
	if got := sub.Stopped(); !slices.Equal(got, want) || sub.Incomplete() != nil {
		t.Errorf("the read names %q and warns with %+v, want %q and no warning", got, sub.Incomplete(), want)
	}
}

func TestAReadNamesTheMachinesThatAreStoppedDuringItsRange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := meshOf(t, 3, onRoster)
		office := l.nodes[0]
		till := l.nodes[2]
		opened := time.Now()
		time.Sleep(time.Second)
		must(t, till.Close())
		l.kill(till)
		time.Sleep(time.Minute)
		office.wantStopped(t, ListenOptions{History: true}, "peer-3")
		office.wantStopped(t, ListenOptions{Since: time.Now().Add(-time.Second)}, "peer-3")
		office.wantStopped(t, ListenOptions{History: true, Until: opened})

		l.start(3, 2, onRoster)
		l.until(time.Minute, "a mesh", l.meshed)
		time.Sleep(5 * time.Second)
		office.wantStopped(t, ListenOptions{History: true})
	})
}
