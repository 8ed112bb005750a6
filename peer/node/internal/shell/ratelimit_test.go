package shell

import (
	"testing"
	"time"
)

func TestARateLimitCountsWhatItSuppresses(t *testing.T) {
	const size = 16
	var r RateLimit
	now := time.Unix(1e9, 0)
	logged := 0
	for range 100 {
		if ok, suppressed := r.Take(now, size); ok {
			logged++
			if suppressed != 0 {
				t.Fatalf("%d left out before anything was", suppressed)
			}
		}
	}
	if logged != size {
		t.Errorf("%d lines at once, want %d", logged, size)
	}
	if ok, _ := r.Take(now.Add(WarnEvery-1), size); ok {
		t.Error("one more before its time")
	}
	if ok, suppressed := r.Take(now.Add(WarnEvery), size); !ok || suppressed != 101-size {
		t.Errorf("then: %v, with %d left out, want %d", ok, suppressed, 101-size)
	}
	if ok, suppressed := r.Take(now.Add(WarnEvery), size); !ok || suppressed != 0 {
		t.Errorf("and the next: %v, with %d left out", ok, suppressed)
	}
}
