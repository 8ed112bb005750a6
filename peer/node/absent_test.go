package node

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestTheStatusTellsAStoppedMachineFromAMissingAndARemovedOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := meshOf(t, 3, onRoster)
		first := l.nodes[0]
		wantAfter := func(wait time.Duration, want ...string) {
			t.Helper()
			time.Sleep(wait)
			var got []string
			for _, m := range first.mustStatus().Absent {
				if m.Vanished {
					m.State += " (vanished)"
				}
				got = append(got, fmt.Sprintf("%s %s %.0fm", m.Name, m.State, float64(m.AwayMS)/60_000))
			}
			if !slices.Equal(got, want) {
				t.Errorf("the absent machines are %q, want %q", got, want)
			}
		}
		wantAfter(0)
		must(t, l.nodes[1].Close())
		wantAfter(time.Second, "peer-2 stopped 0m")
		l.kill(l.nodes[2])
		wantAfter(time.Minute, "peer-3 missing (vanished) 1m", "peer-2 stopped 1m")
		wantAfter(50*time.Second, "peer-3 missing (vanished) 2m", "peer-2 stopped 2m")
		must(t, first.ForgetMember(t.Context(), "peer-3"))
		wantAfter(time.Second, "peer-2 stopped 2m", "peer-3 removed 0m")
		wantAfter(removalShownFor)
	})
}
