package consumer

import (
	"testing"
	"time"

	"hearsay/peer/api"
)

func TestTheCutoffSkipsNoLateMessage(t *testing.T) {
	cutoff := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	for _, late := range []bool{false, true} {
		m := api.Message{Time: cutoff.Add(-time.Hour).Format(time.RFC3339Nano), Late: late}
		if skipped := isBefore(&m, cutoff); skipped == late {
			t.Errorf("an older message with late=%v is skipped: %v", late, skipped)
		}
	}
}
