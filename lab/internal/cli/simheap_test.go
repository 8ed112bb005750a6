package cli

import "testing"

func TestTheHeapGrowsUpToItsBudget(t *testing.T) {
	t.Parallel()
	const budget = 6 << 30
	for live, want := range map[int64]int{0: mostGrowth, 1 << 20: mostGrowth, 2 << 30: 200, 4 << 30: 50, 6 << 30: leastGrowth, 20 << 30: leastGrowth} {
		if got := growthWithin(budget, live); got != want {
			t.Errorf("%d live bytes may grow by %d %%, want %d", live, got, want)
		}
	}
}
