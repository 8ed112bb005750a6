package watch

import (
	"testing"

	"github.com/stretchr/testify/require"

	"hearsay/lab/internal/fleet"
)

// Each peer exports its spans at its own pace, so those of all receivers can precede the publisher's.
func TestATraceIsHeadlessUntilThePublishersSpanHasCome(t *testing.T) {
	x := six(t)
	w := words{fleet.Message{ID: x.id(2) + ".1.1", Origin: x.id(2), Name: "peer-2", Seq: 1, TraceID: "4bf92f3577b34da6a3ce929d0e020001"}, 2, 200}
	x.m.Span(x.id(1), x.spanOf(w, spanProcess, 201, 201, textAttr(attrPeer, x.id(2)), textAttr(attrOutcome, "delivered")))
	account, err := x.m.Account(w.ID)
	require.NoError(t, err)
	require.True(t, account.Traced)
	require.True(t, account.Headless)

	x.m.Span(x.id(2), x.spanOf(w, spanPublish, 200, 200))
	account, err = x.m.Account(w.ID)
	require.NoError(t, err)
	require.False(t, account.Headless)
}
