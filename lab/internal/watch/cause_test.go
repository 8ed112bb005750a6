package watch

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"hearsay/lab/internal/fleet"
)

// loseFour has peer 1 report that it has replaced its link to peer 4.
func (x *tale) loseFour(ms float64) {
	message := words{Message: fleet.Message{TraceID: strings.Repeat("ab", 16)}}
	lost := textAttr(attrPeer, x.id(4))
	x.m.Span(x.id(1), x.spanOf(message, spanHeal, ms, ms+2, lost, textAttr(attrOutcome, healLinked)))
}

func TestAHealIsNotBlamedOnAFaultThatIsOver(t *testing.T) {
	x := circle(t, 5)
	x.event(100, fleet.Paused, 1, "", "")
	x.event(200, fleet.Resumed, 1, "", "")
	require.Len(t, x.results(2000), 2)
	x.loseFour(7000)
	require.Zero(t, x.m.State().Heals[0].Fault)
}

func TestAHealMovesToItsFaultOnceTheLabSeesThat(t *testing.T) {
	x := circle(t, 5)
	x.event(100, fleet.Paused, 1, "", "")
	x.event(200, fleet.Resumed, 1, "", "")
	x.unlink(3500, 1, 4, "timeout")
	x.loseFour(3500)
	x.event(5000, fleet.Ended, 4, "", fleet.Silent)
	state := x.m.State()
	require.Equal(t, "peer-4 went silent", x.m.FaultNumber(state.Heals[0].Fault).Title)
	require.Empty(t, state.Faults[1].Heals)
	require.Negative(t, state.Faults[1].Slots)
}
