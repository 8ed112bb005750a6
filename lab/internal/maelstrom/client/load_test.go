package client_test

import (
	"fmt"
	"testing"
	"time"

	"hearsay/lab/internal/maelstrom"
	"hearsay/lab/internal/maelstrom/clustertest"
	"hearsay/lab/internal/maelstrom/protocol"
)

// serveClients answers each operation at once, except at a node that is stuck, and returns the requests by node and type.
func serveClients(r *clustertest.Rig, stuck int) map[string]int {
	counts := map[string]int{}
	fields := map[string]string{protocol.TypeRead: `,"messages":[]`}
	if r.Kind == maelstrom.GCounter {
		fields[protocol.TypeRead] = `,"value":0`
	}
	for r.Clients.Loading() {
		r.Network.Advance(r.Network.Deadline())
		r.Clients.Poll()
		for _, n := range r.History.Nodes {
			if kind, _ := r.Clients.Awaited(n); kind != "" && n.Number != stuck {
				counts[kind]++
				counts[n.Name]++
				r.Answer(n.Number, kind, fmt.Sprintf(`"type":"%s_ok"%s`, kind, fields[kind]))
			}
		}
	}
	return counts
}

func TestClientsKeepTheirRateAndTheirMix(t *testing.T) {
	for w, reads := range map[maelstrom.Workload]int{maelstrom.Broadcast: 250, maelstrom.GCounter: 333} {
		r := clustertest.RunningFor(t, w)
		r.Clients.StopPolling()
		r.Clients.StartClients(10*time.Millisecond, 5*time.Second, 0)
		counts := serveClients(r, 0)
		near := func(got, want int) bool { return max(got-want, want-got) < 40 }
		if !near(r.Report().Operations, 500) || !near(counts[protocol.TypeRead], reads) || counts["n0"]-counts["n2"] > 1 || r.Clients.Busy() {
			t.Errorf("%s: %v", w, counts)
		}
	}
}

func TestAStuckNodeGetsOneOperationAtATime(t *testing.T) {
	r := clustertest.RunningFor(t, maelstrom.GCounter)
	r.Clients.StopPolling()
	r.Clients.StartClients(10*time.Millisecond, 6*time.Second, 0)
	serveClients(r, 2)
	if got := r.Report(); got.Unanswered != 1 || got.Operations != got.Succeeded+2 || got.Succeeded < 500 || !r.Clients.Busy() {
		t.Errorf("%+v", got)
	}
}
