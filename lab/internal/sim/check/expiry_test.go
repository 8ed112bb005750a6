package check

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"hearsay/internal/nightly"
)

// The random schedules seldom keep a reader away for longer than the retention time while machines
// return with wrong clocks. These always do.
func TestAReaderIsToldOfExpiredMessagesWhateverTheClocksSay(t *testing.T) {
	nightly.Long(t)
	seeds := uint64(100)
	if nightly.On() {
		seeds = 2000
	}
	for seed := range seeds {
		text := longAbsence(seed)
		s, err := Parse(text)
		if err != nil {
			t.Fatalf("%v:\n%s", err, text)
		}
		if v := s.Run(Options{}).Violation; v != nil {
			t.Fatalf("%s: %s:\n%s", v.Rule, v.What, text)
		}
	}
}

// absence writes a schedule of three peers with data folders.
type absence struct {
	text    string
	rng     *rand.Rand
	second  int
	stopped [4]bool // by the peer's number
}

// longAbsence returns a schedule in which a reader leaves, and resumes after sends and restarts.
func longAbsence(seed uint64) string {
	a := &absence{rng: rand.New(rand.NewPCG(seed, 0)), second: 2}
	a.text = fmt.Sprintf("seed %d\npeers 3\nretain 20s\ndata 1,2,3\n", seed)
	a.text += "0s start 1,2,3\n1s read 1 reader 1\n2s unread 1\n"
	for range 4 + a.rng.IntN(7) {
		a.second += oneOf(a.rng, 1, 2, 4, 4, 25, 70)
		a.disturb(1 + a.rng.IntN(3))
	}
	a.second += oneOf(a.rng, 2, 30, 70)
	last := 1
	for peer, stopped := range a.stopped {
		if stopped {
			a.start(peer)
			last = peer
		}
	}
	a.second += oneOf(a.rng, 0, 1, 10)
	a.step(fmt.Sprintf("read %d reader 1", last))
	a.step("end")
	return a.text
}

func (a *absence) disturb(peer int) {
	switch kind := a.rng.IntN(8); {
	case kind == 0:
		a.step("partition " + oneOf(a.rng, "none", "1/2,3", "2/1,3", "3/1,2"))
	case a.stopped[peer]:
		a.start(peer)
	case kind < 4:
		a.step(fmt.Sprint(oneOf(a.rng, "stop ", "blackout "), peer))
		a.stopped[peer] = true
	case kind < 6:
		a.step(fmt.Sprintf("send %d count 3 every 10ms size 50B", peer))
	default:
		a.step(fmt.Sprintf("once %d count 2 every 10ms wait 5s", peer))
	}
}

func (a *absence) start(peer int) {
	a.step(fmt.Sprintf("clock %d %s", peer, oneOf(a.rng, "0s", "0s", "30s", "3h", "-3h", "43800h")))
	a.step(fmt.Sprint("start ", peer))
	a.stopped[peer] = false
}

func (a *absence) step(text string) { a.text += fmt.Sprintf("%ds %s\n", a.second, text) }

func oneOf[T int | string](rng *rand.Rand, choices ...T) T { return choices[rng.IntN(len(choices))] }
