package outbox

import (
	"errors"
	"testing"

	"hearsay/internal/core/segment"
)

func TestCallersAreAcknowledgedAfterOneSharedSync(t *testing.T) {
	p := newTestPeer(t)
	p.send(2)
	p.save()
	p.wantSynced()
	before := p.disk.syncs
	first, second := p.wait(1, 1), p.wait(2, 2)
	p.want("a write is no sync", first)
	p.step()
	p.want("first", first, nil)
	p.want("second", second, nil)
	p.want("a late caller is answered at once", p.wait(1, 2), nil)
	p.wantSynced("1", "2")
	if syncs := p.disk.syncs - before; syncs != 1 {
		t.Errorf("two callers took %d syncs", syncs)
	}
}

func TestASyncAcknowledgesOnlyWhatTheSaverHad(t *testing.T) {
	p := newTestPeer(t)
	p.send(1)
	p.feed()
	first := p.wait(1, 1)
	records, _ := p.acks.Take()
	p.saver.Add(records)
	err := p.saver.Step(p.now, p.acks.Awaited())
	p.send(1) // while the disk syncs
	p.feed()
	second := p.wait(2, 2)
	p.acks.Settle(p.saver, err)
	p.want("first", first, nil)
	p.want("its message came during the sync", second)
	p.step()
	p.want("second", second, nil)
}

func TestACallerWaitsForAMessageThatIsNotPublishedYet(t *testing.T) {
	p := newTestPeer(t)
	p.accept("")
	c := p.wait(1, 1)
	p.save()
	p.want("the message is in the queue", c)
	p.publish()
	p.save()
	p.want("it is synced", c, nil)
}

func TestACallerWaitsForARecordThatIsSavedAgain(t *testing.T) {
	p := newTestPeer(t)
	p.acks.Add(&segment.Record{Origin: testOrigin, Name: "anna", Seq: 7, Published: p.now, Key: "k"})
	c := p.wait(1, 0)
	p.want("the record is in the buffer", c)
	p.step()
	p.want("it is synced", c, nil)
	p.wantSynced("7k")
}

func TestAFailingDiskAcknowledgesNothingUntilItRecovers(t *testing.T) {
	p := newTestPeer(t)
	p.disk.err = errDisk
	p.send(1)
	c := p.wait(1, 1)
	p.save()
	p.want("the caller that waits", c, errDisk)
	p.want("a later caller", p.wait(1, 1), errDisk)
	p.recover()
	p.want("after the retry", p.wait(1, 1), nil)
	p.wantSynced("1")
}

func TestACallerThatHasLeftIsNotAnsweredAndCostsNoSync(t *testing.T) {
	p := newTestPeer(t)
	p.send(1)
	c := p.wait(1, 1)
	p.acks.Cancel(c)
	p.save()
	p.want("it has left", c)
	p.wantSynced()
}

func TestAfterCloseOnlyWhatIsSyncedIsAcknowledged(t *testing.T) {
	errClosed := errors.New("closed")
	p := newTestPeer(t)
	p.send(1)
	p.wait(1, 1)
	p.save()
	p.accept("")
	c := p.wait(2, 2)
	p.acks.Close(errClosed)
	p.want("the caller that waits", c, errClosed)
	p.want("a later caller", p.wait(2, 2), errClosed)
	p.want("a synced message", p.wait(1, 1), nil)
}

func TestTheLoopsTicketIsDoneAtOnceOnlyForWhatIsSynced(t *testing.T) {
	p := newTestPeer(t)
	p.send(1)
	p.wait(1, 1)
	p.save()
	p.disk.err = errDisk
	p.send(1)
	p.wait(2, 2)
	p.save()
	for want, messages := range map[error]Span{nil: {1, 1}, errDisk: {1, 2}} {
		if got := p.acks.ticket([]Span{messages}); !got.done || !errors.Is(got.err, want) {
			t.Errorf("for %v the ticket is done: %t, with %v", messages, got.done, got.err)
		}
	}
}

func TestATicketForWrittenMessagesWakesTheSaver(t *testing.T) {
	p := newTestPeer(t)
	p.send(1)
	p.save()
	if p.acks.Pending() {
		t.Fatal("the saver has work before any caller waits")
	}
	written := p.acks.ticket([]Span{{1, 1}})
	p.acks.ticket([]Span{{2, 2}}) // This message is not published yet, and must not cancel the wake-up.
	if !p.acks.Pending() {
		t.Fatal("the ticket would wait for the next periodic sync")
	}
	p.step()
	if !written.done || p.acks.Pending() {
		t.Errorf("after the sync, the ticket is done: %t, and the saver has work: %t", written.done, p.acks.Pending())
	}
}
