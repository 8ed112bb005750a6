package workload

import (
	"math/rand/v2"
	"testing"
)

func TestKeysFollowMaelstromsDistribution(t *testing.T) {
	k := NewKeyspace(rand.New(rand.NewPCG(1, 2)))
	var slots [liveKeys]int
	last := map[int]int{}
	for range 10_230 {
		slots[k.slot()]++
		key, value := k.NextWrite()
		if value != last[key]+1 || value > WritesPerKey {
			t.Fatalf("key %d gets %d after %d", key, value, last[key])
		}
		last[key] = value
	}
	if slots[0] == 0 || slots[0] > 30 || slots[8] < 2400 || slots[9] < 4900 || slots[9] > 5350 {
		t.Errorf("each slot must be twice as likely as the one before: %v", slots)
	}
}
