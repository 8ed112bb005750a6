package node

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/internal/core/mesh"
)

// timedClose returns how long Close takes at a node that has a message which no other peer has.
func (n *testNode) timedClose(t *testing.T) time.Duration {
	t.Helper()
	n.sendSome(t, 1)
	began := time.Now()
	if unsent, ok := errors.AsType[*UnsentError](n.Close()); !ok {
		t.Errorf("Close does not report the unsent message: %v", unsent)
	}
	return time.Since(began)
}

func TestTheOnlyMachineOfASiteStopsWithoutWaiting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		box := newMachine(t)
		l := meshOf(t, 1, box.configure)
		if took := l.nodes[0].timedClose(t); took > mesh.LeaveFor/10 {
			t.Errorf("the stop takes %v", took)
		}
		l.nodes = nil
		l.start(1, 2, box.configure).wantAnswer(t, ListenOptions{History: true}, 1, "alone")
	})
}

func TestAStoppingPeerThatMayHaveNeighborsWaitsForThem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := meshOf(t, 1, onRoster)
		if took := l.nodes[0].timedClose(t); took < mesh.LeaveFor {
			t.Errorf("without a folder, the stop takes %v", took)
		}
	})
	synctest.Test(t, func(t *testing.T) {
		boxes := []*machine{newMachine(t), newMachine(t)}
		configure := func(i int, c *Config) { boxes[i-1].configure(i, c) }
		l := meshOf(t, 2, configure)
		l.close()
		n := l.start(1, 2, configure)
		time.Sleep(time.Minute)
		if took := n.timedClose(t); took < mesh.LeaveFor {
			t.Errorf("with another machine in its folder, the stop takes %v", took)
		}
	})
	synctest.Test(t, func(t *testing.T) {
		l := meshOf(t, 1, newMachine(t).configure)
		unlisted := l.start(2, 1, nil)
		l.until(time.Minute, "a mesh", l.meshed)
		time.Sleep(time.Second)
		l.kill(unlisted)
		time.Sleep(time.Minute)
		if took := l.nodes[0].timedClose(t); took < mesh.LeaveFor {
			t.Errorf("after it has met an unlisted peer, the stop takes %v", took)
		}
	})
}

func TestAShortRunOfAFolderThatWasAloneFindsANewMachine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		box := newMachine(t)
		l := meshOf(t, 1, box.configure)
		l.close()
		added := l.start(2, 2, nil)
		time.Sleep(time.Minute)
		n := l.start(1, 2, box.configure)
		n.sendSome(t, 1)
		must(t, n.Close())
		time.Sleep(time.Minute)
		added.wantAnswer(t, ListenOptions{History: true}, 1, "alone")
	})
}
