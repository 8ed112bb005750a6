package node

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestFrequentSendersAreNamedAsTheCauseOfAShortRetention(t *testing.T) {
	const room = 16
	withMachines(t, 1, 1, func(t *testing.T, l *lan, _ []*machine) {
		n := l.nodes[0]
		must(t, n.shell.Call(t.Context(), func(time.Time) {
			n.shell.Mesh.Log().LimitOrigins(func() (int, int) { return room, 0 })
		}))
		for i := range room - 1 {
			must(t, l.visit(100, i, true))
			time.Sleep(time.Minute)
		}
		status := n.mustStatus()
		namesSenders := func(w Warning) bool {
			return w.Cause == "retention-short" && strings.Contains(w.Text, "send --once")
		}
		expected := time.Duration(status.Messages.ExpectedRetainMS) * time.Millisecond
		if !slices.ContainsFunc(status.Warnings, namesSenders) || expected.Round(time.Minute) != room*time.Minute {
			t.Errorf("the expected retention is %v, and the warnings are %v", expected, status.Warnings)
		}
	})
}
