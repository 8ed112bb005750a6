package journal

import (
	"slices"
	"testing"
)

func TestEachBucketOfTheHistogramEndsAtItsBound(t *testing.T) {
	for i, bound := range HistogramBounds {
		var d Delays
		d.Add(bound)
		d.Add(bound + 1)
		want := make([]uint64, len(HistogramBounds)+1)
		want[i] = 1
		want[i+1] = 1
		if got := Histogram(&d); !slices.Equal(got, want) {
			t.Errorf("the delays around %v are counted as %v, want %v", bound, got, want)
		}
	}
}
