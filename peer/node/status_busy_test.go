package node

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestAStatusWaitsForOneTurnOfABusyLoop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const turn = 300 * time.Millisecond
		n := newLAN(t, 1, 1, nil).nodes[0]
		_, err := n.Status(t.Context()) // The next measurement of the readers is not due for seconds.
		must(t, err)

		until := time.Now().Add(4 * turn)
		var slow func(time.Time)
		slow = func(time.Time) {
			time.Sleep(turn)
			if time.Now().Before(until) {
				n.shell.Tell(slow)
			}
		}
		n.shell.Tell(slow)
		synctest.Wait()

		began := time.Now()
		_, err = n.Status(t.Context())
		must(t, err)
		if took := time.Since(began); took != turn {
			t.Errorf("Status took %v, and the loop's turn %v", took, turn)
		}
		time.Sleep(time.Until(until))
	})
}
