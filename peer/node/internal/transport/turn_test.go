package transport

import (
	"slices"
	"testing"
)

// The loop may have received a read and not yet have its turn. The next read of that connection must not overtake it.
func TestAReadDoesNotOvertakeOneThatTheLoopHolds(t *testing.T) {
	c := &conn{}
	c.handedOver.Add(1)
	if new(Links).quickTurn(&Input{conn: c, n: 10}) {
		t.Error("the later read was taken first")
	}
}

func TestAQueueDropsWhatWasWritten(t *testing.T) {
	const whole = "onetwothree"
	for written := range len(whole) + 1 {
		var q queue
		for _, word := range []string{"one", "two", "three"} {
			q.push(slices.Clip([]byte(word)))
		}
		q.drop(written)
		if left := string(slices.Concat(q.slices...)); left != whole[written:] || q.bytes != len(left) {
			t.Errorf("after %d bytes, %q is left, counted as %d", written, left, q.bytes)
		}
	}
}
