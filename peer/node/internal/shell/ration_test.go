package shell

import (
	"testing"
	"time"
)

func TestRation(t *testing.T) {
	const size = 16
	var r Ration
	now := time.Unix(1e9, 0)
	logged := 0
	for range 100 {
		if ok, left := r.Take(now, size); ok {
			logged++
			if left != 0 {
				t.Fatalf("%d left out before anything was", left)
			}
		}
	}
	if logged != size {
		t.Errorf("%d lines at once, want %d", logged, size)
	}
	if ok, _ := r.Take(now.Add(ComplainEvery-1), size); ok {
		t.Error("one more before its time")
	}
	if ok, left := r.Take(now.Add(ComplainEvery), size); !ok || left != 101-size {
		t.Errorf("then: %v, with %d left out, want %d", ok, left, 101-size)
	}
	if ok, left := r.Take(now.Add(ComplainEvery), size); !ok || left != 0 {
		t.Errorf("and the next: %v, with %d left out", ok, left)
	}
}
