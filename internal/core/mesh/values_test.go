package mesh

import (
	"testing"
	"time"
)

func TestTheSearchForValuesBeginsAfterALongRestore(t *testing.T) {
	m, _ := restoredPeer(powerBack, 1<<20, nil)
	running := powerBack.Add(2 * valuesLoadTimeout)
	m.Advance(running)
	m.Effects()
	m.Done()
	if m.KnowsValues() {
		t.Fatal("it takes the values of its disk for the mesh's, without a look for neighbors")
	}
	pass(t, m, running.Add(2*time.Second))
	if !m.KnowsValues() {
		t.Error("it still waits, although it is alone")
	}
}
