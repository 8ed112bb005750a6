package client_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"hearsay/lab/internal/maelstrom"
	"hearsay/lab/internal/maelstrom/clustertest"
	"hearsay/lab/internal/maelstrom/history"
	"hearsay/lab/internal/maelstrom/protocol"
	"hearsay/lab/internal/maelstrom/workload"
)

func TestEachClientOfANodeHasItsOwnNameAndOneOperation(t *testing.T) {
	r := clustertest.RunningFor(t, maelstrom.Echo)
	r.Clients.StartClients(time.Millisecond, time.Second, 2)
	for range 20 {
		r.Pass(10 * time.Millisecond)
	}
	var clients []string
	for _, q := range r.Clients.PendingAt(1) {
		clients = append(clients, q.Client)
	}
	if !slices.Equal(clients, []string{"c1", "c4"}) || r.Report().Operations != 6 {
		t.Fatalf("n0 has requests of %v, and there are %d operations", clients, r.Report().Operations)
	}
	second := r.Clients.PendingAt(1)[1]
	r.Say(1, "c4", fmt.Sprintf(`"type":"echo_ok","in_reply_to":%d,"echo":%q`, second.MsgID, *second.Echo))
	if !r.Clients.IsFree(r.Clients.Sessions()[3]) || r.Clients.IsFree(r.Clients.Sessions()[0]) {
		t.Error("the answer to c4 must free c4 alone")
	}
}

func TestAnOperationEndsWithItsLastCall(t *testing.T) {
	for _, c := range []struct {
		answer    string
		outcome   history.Outcome
		succeeded int
		problems  string
	}{
		{`"type":"cas_ok"`, history.OutcomeOK, 1, ""},
		{`"type":"error","code":22`, history.OutcomeFailed, 1, ""},
		{`"type":"error","code":11`, history.OutcomeFailed, 0, "cas-error"},
		{`"type":"error","code":13`, history.OutcomeUnknown, 0, "cas-error"},
		{`"type":"cas_ok","value":1`, history.OutcomeUnknown, 0, "malformed"},
	} {
		r := clustertest.RunningFor(t, maelstrom.Echo)
		op := r.Clients.Begin(r.Clients.Sessions()[0])
		r.Clients.Call(op, workload.Call{
			Body:  protocol.Body{Type: protocol.TypeRead},
			Field: "value",
			Parse: func(json.RawMessage) string { return "" },
			Then: func() {
				r.Clients.Call(op, workload.Call{Body: protocol.Body{Type: protocol.TypeCAS}, Normal: []int{protocol.CodePreconditionFailed}})
			},
		})
		r.Answer(1, protocol.TypeRead, `"type":"read_ok","value":null`)
		if !op.Completed.IsZero() || r.Clients.IsFree(r.Clients.Sessions()[0]) {
			t.Fatal("the operation has ended after its first call")
		}
		r.Pass(time.Millisecond)
		r.Answer(1, protocol.TypeCAS, c.answer)
		r.WantProblems(c.problems)
		got := r.Report()
		if op.Outcome != c.outcome || op.Completed.Sub(op.Invoked) != time.Millisecond || got.Operations != 1 || got.Succeeded != c.succeeded {
			t.Errorf("%s: %+v, %+v", c.answer, op, got)
		}
	}
}
