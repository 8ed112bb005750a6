package peertime

import (
	"testing"
	"time"
)

func TestThePeersClockWinsUnlessItIsAbsentOrFarOff(t *testing.T) {
	estimate := time.Unix(1000, 0)
	near := estimate.Add(-40 * time.Millisecond)
	for name, c := range map[string]struct{ reported, want time.Time }{
		"a slow answer":      {near, near},
		"an earlier release": {time.Time{}, estimate},
		"a clock behind":     {estimate.Add(-time.Minute), estimate},
		"a clock ahead":      {estimate.Add(time.Minute), estimate},
	} {
		if got := Of(c.reported, estimate); !got.Equal(c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
