package cli

import (
	"maps"
	"testing"
)

func TestALabIsSparseUnlessItsUserChoosesTheSlots(t *testing.T) {
	for name, c := range map[string]struct{ set, want map[string]string }{
		"nothing":      {nil, map[string]string{"links": "2"}},
		"another flag": {map[string]string{"retain": "1m"}, map[string]string{"links": "2", "retain": "1m"}},
		"only links":   {map[string]string{"links": "5"}, map[string]string{"links": "5"}},
		"only serve":   {map[string]string{"serve": "8"}, map[string]string{"serve": "8"}},
	} {
		up := upCmd{Set: c.set}
		if got := up.peerFlags(); !maps.Equal(got, c.want) {
			t.Errorf("%s: the peers get %v, want %v", name, got, c.want)
		}
	}
}
