package overlay

import (
	"testing"
	"time"

	"hearsay/internal/testkit"
)

// A beacon needs seconds to pass along such a ring, while an announcement reaches all peers at once.
func TestALongSlowRingBecomesWholeAndStaysSo(t *testing.T) {
	testkit.Slow(t)
	seeds(t, 4, func(w *world) {
		w.latency = func() time.Duration { return time.Duration(30+w.rng.IntN(60)) * time.Millisecond }
		for range 150 {
			w.add(slots(1, 1))
		}
		w.run(90 * time.Second)
		for second := range 20 {
			if w.run(time.Second); !w.whole() {
				w.fatalf("the ring has %d parts after %d s", len(w.parts()), 91+second)
			}
		}
	})
}
