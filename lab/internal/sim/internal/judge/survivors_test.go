package judge

import (
	"testing"
	"time"
)

func TestAMessageMayNotVanishWhileADiskThatHadItSurvives(t *testing.T) {
	w := newScript(Config{})
	publisher, neighbor := w.add(healthyDisk{}), w.add(healthyDisk{})
	w.join(publisher)
	w.join(neighbor)
	w.NewReader("reader-1") // The judge remembers the deliveries of ended runs only if there are readers.
	w.pass(4 * time.Second)
	w.broadcast(publisher)
	w.pass(5 * time.Second)
	first := sentMessage{speaker: 0, seq: 1}

	w.kill(publisher)
	w.kill(neighbor)
	if !w.mayVanish(first) {
		t.Error("a report is demanded, although no disk is in the mesh")
	}
	w.start(neighbor)
	if w.mayVanish(first) {
		t.Error("the message may vanish, although the neighbor has returned with it")
	}
}
