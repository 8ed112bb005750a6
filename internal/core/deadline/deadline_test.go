package deadline

import (
	"testing"
	"time"
)

func TestTheZeroTimeIsLaterThanAnyDeadline(t *testing.T) {
	var never time.Time
	ascending := []time.Time{time.Unix(1, 0), time.Unix(2, 0), never}
	for i, a := range ascending {
		for j, b := range ascending {
			if got, want := Earlier(a, b), ascending[min(i, j)]; !got.Equal(want) {
				t.Errorf("the earlier of %v and %v is %v, want %v", a, b, got, want)
			}
		}
	}
}
