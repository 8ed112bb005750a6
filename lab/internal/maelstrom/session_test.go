package maelstrom

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"
)

func TestEachClientOfANodeHasItsOwnNameAndOneOperation(t *testing.T) {
	r := runningFor(t, Echo)
	r.StartClients(time.Millisecond, time.Second, 2)
	for range 20 {
		r.pass(10 * time.Millisecond)
	}
	var clients []string
	for _, q := range r.nodes[0].pending {
		clients = append(clients, q.client)
	}
	if !slices.Equal(clients, []string{"c1", "c4"}) || r.Report().Operations != 6 {
		t.Fatalf("n0 has requests of %v, and there are %d operations", clients, r.Report().Operations)
	}
	second := r.nodes[0].pending[1]
	r.say(1, "c4", fmt.Sprintf(`"type":"echo_ok","in_reply_to":%d,"echo":%q`, second.MsgID, *second.Echo))
	if !r.isFree(r.sessions[3]) || r.isFree(r.sessions[0]) {
		t.Error("the answer to c4 must free c4 alone")
	}
}

func TestAnOperationEndsWithItsLastCall(t *testing.T) {
	for _, c := range []struct {
		answer    string
		outcome   outcome
		succeeded int
		problems  string
	}{
		{`"type":"cas_ok"`, outcomeOK, 1, ""},
		{`"type":"error","code":22`, outcomeFailed, 1, ""},
		{`"type":"error","code":11`, outcomeFailed, 0, "cas-error"},
		{`"type":"error","code":13`, outcomeUnknown, 0, "cas-error"},
		{`"type":"cas_ok","value":1`, outcomeUnknown, 0, "malformed"},
	} {
		r := runningFor(t, Echo)
		op := r.begin(r.sessions[0])
		r.call(op, call{
			body:  labBody{Type: typeRead},
			field: "value",
			parse: func(json.RawMessage) string { return "" },
			then:  func() { r.call(op, call{body: labBody{Type: typeCAS}, normal: []int{codePreconditionFailed}}) },
		})
		r.answer(1, typeRead, `"type":"read_ok","value":null`)
		if !op.completed.IsZero() || r.isFree(r.sessions[0]) {
			t.Fatal("the operation has ended after its first call")
		}
		r.pass(time.Millisecond)
		r.answer(1, typeCAS, c.answer)
		r.wantProblems(c.problems)
		got := r.Report()
		if op.outcome != c.outcome || op.completed.Sub(op.invoked) != time.Millisecond || got.Operations != 1 || got.Succeeded != c.succeeded {
			t.Errorf("%s: %+v, %+v", c.answer, op, got)
		}
	}
}
