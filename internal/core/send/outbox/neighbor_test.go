package outbox

import (
	"slices"
	"testing"
	"time"
)

func newLinkedDriver() *driver {
	d := newDriver(Config{}, false)
	d.mesh.hasNeighbor = true
	return d
}

// send posts a message with the default copies, and waits for it.
func (d *driver) send() *testCaller {
	c := d.await(d.mustPost(Post{}))
	d.turn()
	return c
}

// confirmAfter lets time pass, and then has a neighbor confirm the first count messages.
func (d *driver) confirmAfter(pause time.Duration, count uint64) {
	d.now = d.now.Add(pause)
	d.mesh.neighborHas = count
	d.turn()
}

func wantAnswers(t *testing.T, who string, c *testCaller, want ...error) {
	t.Helper()
	if !slices.Equal(c.answers, want) {
		t.Fatalf("%s has the answers %v, want %v", who, c.answers, want)
	}
}

func TestAPeerWithoutADiskAcknowledgesWhenANeighborHasTheMessage(t *testing.T) {
	d := newLinkedDriver()
	first, second, third := d.send(), d.send(), d.send()
	wantAnswers(t, "an unconfirmed message", first)
	if d.mesh.asked == 0 || !d.Deadline().Equal(d.now.Add(NeighborWithin)) {
		t.Fatalf("it asks for %d messages, with the deadline %v", d.mesh.asked, d.Deadline())
	}
	d.confirmAfter(time.Millisecond, 2)
	wantAnswers(t, "the first message", first, nil)
	wantAnswers(t, "the second message", second, nil)
	wantAnswers(t, "the third message", third)
	d.confirmAfter(time.Millisecond, 3)
	wantAnswers(t, "the third message", third, nil)
	if d.mesh.asked != 0 || !d.Deadline().IsZero() {
		t.Errorf("without a caller it asks for %d messages, with the deadline %v", d.mesh.asked, d.Deadline())
	}
}

func TestSilentNeighborsCostOneWait(t *testing.T) {
	d := newLinkedDriver()
	first := d.send()
	d.confirmAfter(NeighborWithin-1, 0)
	second := d.send()
	wantAnswers(t, "a message just before the timeout", first)
	d.confirmAfter(1, 0)
	wantAnswers(t, "the first message", first, ErrUnconfirmed)
	wantAnswers(t, "a message behind it", second, ErrUnconfirmed)
	wantAnswers(t, "a later message", d.send(), ErrUnconfirmed)
	d.confirmAfter(time.Minute, 3)
	wantAnswers(t, "a message after the neighbor has caught up", d.send())
}

func TestSendersDoNotWaitBehindABacklog(t *testing.T) {
	d := newLinkedDriver()
	d.send()
	d.confirmAfter(NeighborWithin, 0)
	for count := range uint64(3) {
		wantAnswers(t, "a message behind the backlog", d.send(), ErrUnconfirmed)
		d.confirmAfter(NeighborWithin, count+1)
	}
	d.send()
	d.confirmAfter(NeighborWithin-1, 4)
	wantAnswers(t, "a message after a timely confirmation", d.send())
}

func TestAPeerThatIsAloneDoesNotWait(t *testing.T) {
	d := newDriver(Config{}, false)
	wantAnswers(t, "a message at a lone peer", d.send(), ErrUnconfirmed)
	d.mesh.hasNeighbor = true
	waiting := d.send()
	wantAnswers(t, "a message after the first link", waiting)
	d.mesh.hasNeighbor = false
	d.turn()
	wantAnswers(t, "a message whose last link has ended", waiting, ErrUnconfirmed)
}

func TestSomeMessagesNeverWaitForANeighbor(t *testing.T) {
	d := newLinkedDriver()
	wantAnswers(t, "a message with no copies", d.await(d.mustPost(Post{Copies: Unsynced})), nil)
	wantAnswers(t, "a transient message", d.await(d.mustPost(Post{Transient: true})), nil)
	wantAnswers(t, "a message of another run", d.await(Receipt{ID: ID{testOrigin, 99}}), nil)
}
