package outbox

import "testing"

func TestABatchWithAKeyIsSyncedBeforeItIsPublishedAndOnlyOnce(t *testing.T) {
	p := newTestPeer(t)
	p.send(1)
	p.accept("", "a", "b")
	if !p.queue.Taken.HasKeys() || !p.writeAhead() || p.queue.Taken.HasKeys() {
		t.Fatal("the keys are not written ahead")
	}
	if hold, step := p.acks.Hold(p.feeder.Ahead()); !hold || !step {
		t.Fatalf("before the sync, hold is %v and step %v", hold, step)
	}
	p.step()
	if hold, _ := p.acks.Hold(p.feeder.Ahead()); hold {
		t.Fatal("the batch is held after its sync")
	}
	p.publish()
	p.send(1)
	p.wait(5, 5)
	p.save()
	p.wantSynced("1", "2", "3a", "4b", "5")
}

// overfill publishes more than the buffer takes.
func (p *testPeer) overfill() {
	p.t.Helper()
	p.send(1500)
	if !p.feed() {
		p.t.Fatal("the buffer is not full")
	}
}

func TestAKeyWaitsForTheMessagesBeforeIt(t *testing.T) {
	p := newTestPeer(t)
	p.overfill()
	p.accept("a")
	if p.writeAhead() {
		t.Fatal("the key overtakes earlier messages")
	}
	p.step()
	if !p.writeAhead() || p.feeder.Ahead() != 1501 {
		t.Errorf("with room in the buffer, %d are written ahead", p.feeder.Ahead())
	}
}

func TestAFailingDiskHoldsUpNoKeyAndAcknowledgesNoneEarly(t *testing.T) {
	p := newTestPeer(t)
	p.disk.err = errDisk
	p.send(1)
	p.wait(1, 1)
	p.save()
	p.overfill()
	p.accept("a")
	if !p.writeAhead() || p.feeder.Ahead() != 0 {
		t.Fatalf("the key is held up, or counts as written in its turn: %d", p.feeder.Ahead())
	}
	p.publish()
	p.recover()
	c := p.wait(1, 1502)
	p.want("earlier messages are still in the log", c)
	p.save()
	p.want("all are synced", c, nil)
}
