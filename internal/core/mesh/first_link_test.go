package mesh

import (
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

// The status shows a link before the neighbor's first high-water marks have arrived.
func TestAReadWaitsForTheMarksOfTheFirstNeighbor(t *testing.T) {
	l := settledLAN(t, 1)
	lone := l.peers[0]
	joining := l.add()
	for range 3 {
		l.must(joining.Publish(l.now, []byte("sale"), wire.Context{}))
	}
	l.run(10 * time.Millisecond) // Peers date a message differently, by the delay of their link.
	joining.Advance(l.now)
	joining.perform()
	for began := l.now; len(lone.noteLinks) == 0; l.run(10 * time.Microsecond) {
		if l.now.Sub(began) > 5*time.Second {
			t.Fatal("the peers do not link")
		}
	}
	if lone.noteLinks[0].ready {
		t.Fatal("the marks have arrived with the link, so this test shows nothing")
	}
	if count, cause, took := lone.readUntilNow(); count != 3 || cause != "" {
		t.Errorf("it gets %d of 3 messages in %v, and is told %q", count, took, cause)
	}
}
