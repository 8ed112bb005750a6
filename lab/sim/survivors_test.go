package sim

import (
	"testing"
	"time"
)

func TestAMessageMayNotVanishWhileADiskThatHadItSurvives(t *testing.T) {
	w := New(Config{Seed: 1})
	hosts := startAll(w, Options{Data: true}, Options{Data: true})
	publisher, neighbor := hosts[0], hosts[1]
	publish(t, publisher, 1)
	w.Run(5 * time.Second)
	first := sentMessage{speaker: 0, seq: 1}

	w.Blackout()
	if !w.judge.mayVanish(first) {
		t.Error("a report is demanded, although no disk is in the mesh")
	}
	neighbor.Start()
	if w.judge.mayVanish(first) {
		t.Error("the message may vanish, although the neighbor has returned with it")
	}
}
