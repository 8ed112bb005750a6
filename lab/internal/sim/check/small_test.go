package check

import "testing"

// These seeds add workers, for whom a small mesh may have no peer.
func TestSmallMeshesGetValidSchedules(t *testing.T) {
	for i := range uint64(400) {
		s := Make(workersFrom+i, 2, 3)
		if _, err := Parse(s.String()); err != nil {
			t.Fatalf("%v:\n%s", err, s)
		}
	}
}
