package check

import "testing"

func TestSchedulesWithPresence(t *testing.T) {
	for seed, found := uint64(1), 0; found < 12; seed++ {
		s := Make(seed, 6, 12)
		if !s.holds() {
			continue
		}
		found++
		if v := s.Run(Options{}).Violation; v != nil {
			t.Errorf("seed %d: %v", seed, v)
		}
	}
}

func TestALargeMeshGetsFewHolders(t *testing.T) {
	const peers = 500
	most := 0
	for seed := uint64(1); seed <= 100; seed++ {
		for _, step := range Make(seed, peers, peers).Steps {
			if step.Verb == Hold {
				most = max(most, len(step.Peers))
			}
		}
	}
	if most != 4 {
		t.Errorf("the largest step has %d holders, want 4", most)
	}
}
