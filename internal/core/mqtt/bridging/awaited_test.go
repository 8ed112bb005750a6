package bridging

import (
	"strconv"
	"testing"
	"time"
)

func TestAReplyIsAwaitedForALimitedTime(t *testing.T) {
	start := time.Unix(1e9, 0)
	for _, sentAfter := range []time.Duration{0, awaitFor - 1, awaitFor, 3 * awaitFor / 2, 5 * awaitFor} {
		var a Awaited
		a.Add(start, "first")
		sent := start.Add(sentAfter)
		a.Add(sent, "x")
		if a.Has(sent, "y") || !a.Has(sent.Add(awaitFor), "x") || a.Has(sent.Add(2*awaitFor), "x") {
			t.Errorf("a request that is sent after %v is not awaited for %v to %v", sentAfter, awaitFor, 2*awaitFor)
		}
	}
}

func TestOnlyTheLatestRequestsAreAwaited(t *testing.T) {
	var a Awaited
	now := time.Unix(1e9, 0)
	const count = 3*maxAwaited + 1
	for i := range count {
		a.Add(now, strconv.Itoa(i))
	}
	if held := len(a.recent) + len(a.older); held > 2*maxAwaited || a.Has(now, "0") || !a.Has(now, strconv.Itoa(count-maxAwaited)) {
		t.Errorf("it holds %d requests, or the wrong ones", held)
	}
}
