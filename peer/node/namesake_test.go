package node

import (
	"strings"
	"testing"
	"time"
)

// bootTrial starts a peer without a folder under the name of another machine.
func (b *boards) bootTrial(name string) *testNode {
	trial := b.start(2, 50, func(_ int, c *Config) {
		c.Name = name
		c.Roster = true
	})
	b.settle()
	return trial
}

// crash is like kill, but the peer cannot dial a new link and report its stop.
func (b *boards) crash(n *testNode) {
	b.isolate(n)
	b.kill(n)
	b.net.partition(nil)
}

// wantNoRecordAtName checks that the trial's record is deleted, because peers of 0.12.0 would count it.
func (b *boards) wantNoRecordAtName(name string) {
	b.t.Helper()
	if records := b.records(); !strings.Contains(records, "/"+name+" by "+name+": \n") {
		b.t.Errorf("the trial's record remains:\n%s", records)
	}
}

func TestAKilledNamesakeWithoutAFolderLeavesARunningMachinePresent(t *testing.T) {
	inBoards(t, func(_ *testing.T, b *boards) {
		folder := newMachine(b.t)
		till := b.bootAndSettle(1, "till", folder)
		till.sendSome(b.t, 1)
		b.crash(b.bootTrial("till"))
		b.wantMissing(b.office) // No peer has marked the record yet.
		b.office.wantRead(b.t, ListenOptions{}, "")
		b.want()
		b.wantNoRecordAtName("till")

		b.stop(till)
		b.want("till stopped")
		till = b.boot(1, "till", folder)
		b.want()
		b.crash(till)
		b.want("till missing")
	})
}

func TestAMachineThatReturnsDeletesTheRecordOfAnAbsentNamesakeWithoutAFolder(t *testing.T) {
	inBoards(t, func(_ *testing.T, b *boards) {
		folder := newMachine(b.t)
		till := b.bootAndSettle(1, "till", folder)
		trial := b.bootTrial("till")
		b.stop(till)
		b.crash(trial)
		b.want("till missing", "till stopped")
		b.boot(1, "till", folder)
		b.want()
		b.wantNoRecordAtName("till")
	})
}

func TestAStoppedNamesakeWithoutAFolderIsForgotten(t *testing.T) {
	inBoards(t, func(_ *testing.T, b *boards) {
		till := b.bootAndSettle(1, "till", newMachine(b.t))
		b.stop(b.bootTrial("till"))
		b.want()
		b.stop(till)
		b.want("till stopped")
	})
}

func TestANamesakeThatHasPublishedOnAnotherHostIsMissed(t *testing.T) {
	inBoards(t, func(_ *testing.T, b *boards) {
		b.bootAndSettle(1, "till", newMachine(b.t))
		other := b.bootTrial("till")
		other.sendSome(b.t, 1)
		time.Sleep(time.Second)
		b.crash(other)
		b.want("till missing")
		b.wantMissingAt(other)
	})
}
