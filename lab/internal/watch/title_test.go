package watch

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/fleet"
)

func TestAnInjectedFaultHasAPlainTitle(t *testing.T) {
	slow := quantity.Spread{Mean: 50 * time.Millisecond}
	for want, did := range map[string]fleet.Fault{
		"peer-3 was killed":                  fleet.Of(fleet.Kill, 3),
		"peer-3, peer-4 were paused":         fleet.Of(fleet.Pause, 3, 4),
		"peer-3, peer-4 are back":            fleet.Of(fleet.Resume, 3, 4),
		"peer-6 was started":                 fleet.Of(fleet.Start, 6),
		"peer-7 joined":                      fleet.Of(fleet.Start, 7),
		"4 peers joined":                     fleet.Of(fleet.Start, 7, 8, 9, 10),
		"peer-6 left":                        {Kind: fleet.Stop, Peers: []int{6}, Leave: true},
		"peer-6 lost power":                  {Kind: fleet.Kill, Peers: []int{6}, Power: true},
		"peer-5, peer-6 were cut off":        fleet.Split([]int{1, 2, 3, 4}, []int{5, 6}),
		"the network was cut into 3 sides":   fleet.Split([]int{1, 2}, []int{3, 4}, []int{5, 6}),
		"the network was repaired":           fleet.Of(fleet.Heal),
		"peer-1 is delayed by 50ms":          {Kind: fleet.Delay, Peers: []int{1}, By: slow},
		"peer-1 is no longer delayed":        fleet.Of(fleet.Delay, 1),
		"peer-1 began to lose 5% of packets": {Kind: fleet.Loss, Peers: []int{1}, Share: 0.05},
	} {
		x := circle(t, 6)
		x.fault(100, did)
		state := x.m.State()
		event := state.Events[len(state.Events)-1]
		require.Equal(t, []string{want, want}, []string{state.Faults[0].Title, event.Title})
		require.Equal(t, state.Faults[0].Number, event.Fault)
	}
}

func TestAnObservedFaultsTitleClaimsOnlyWhatTheLabSaw(t *testing.T) {
	x := circle(t, 6)
	x.event(100, fleet.Ended, 5, "", fleet.Gone)
	x.event(110, fleet.Ended, 6, "", fleet.Gone)
	x.start(9000, 6)
	x.event(20000, fleet.Ended, 4, "", fleet.Silent)
	x.m.Event(fleet.Event{At: at(30000), Kind: fleet.Started, Peer: 4, Run: 2, Far: x.id(4)})
	var titles []string
	for _, f := range x.m.State().Faults {
		titles = append(titles, f.Title)
	}
	require.Equal(t, []string{"peer-5, peer-6 died", "peer-6 joined", "peer-4 went silent", "peer-4 is back"}, titles)
}
