package docker

import (
	"testing"

	"github.com/stretchr/testify/require"

	"hearsay/lab/internal/fleet"
)

func TestTheAdviceWithoutNetemFitsWhoAsks(t *testing.T) {
	adopted := (&Fleet{attached: true, noDelay: "no netem"}).Can(fleet.Delay)
	require.ErrorIs(t, adopted, fleet.ErrCannot)
	require.Contains(t, fleet.ForTest(adopted), "no netem")
	require.NotRegexp(t, "compose|--own", fleet.ForTest(adopted))

	compose := (&Fleet{attached: true, project: "shop", noDelay: "no netem"}).Can(fleet.Delay)
	require.ErrorContains(t, compose, "(--own)")
	require.Contains(t, fleet.ForTest(compose), "(labtest.Containers)")
}
