package maelstrom

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/lab/fleet"
)

func TestEachEnvelopeHasANewID(t *testing.T) {
	r := running(t)
	r.Receive(1, Parse([]byte(`{"id":0,"src":"n0","dest":"n1","body":{"type":"gossip"}}`+"\n")))
	var ids []int
	for _, line := range slices.Concat(r.input[1], r.input[2], r.input[3]) {
		var m struct{ ID *int }
		if json.Unmarshal([]byte(line), &m) != nil || m.ID == nil || slices.Contains(ids, *m.ID) {
			t.Fatalf("%s has no new id", line)
		}
		ids = append(ids, *m.ID)
	}
	r.wantGossip(2, 1)
}

func TestTheValueZeroIsKnownByItsField(t *testing.T) {
	r := running(t)
	r.lists(2, "0,0")
	for range zeroIndex + 1 {
		r.broadcast(1, acknowledged)
	}
	if last := r.input[1][len(r.input[1])-1]; !strings.Contains(last, `"message":0`) {
		t.Fatal(last)
	}
	r.say(1, "n1", `"type":"gossip","hops":0,"values":{"n0":[7000001]}`)
	r.say(1, "n2", `"type":"gossip","hops":0,"values":{"n0":[]}`)
	r.say(1, "n1", `"type":"gossip","hops":1,"values":{"n0":[0]}`)
	if r.nodes[1].holding(zeroIndex).span == 0 || r.nodes[2].holding(zeroIndex).span != 0 {
		t.Error("0 must have a hop to n1, and none to n2")
	}
	r.lists(2, "0")
	r.wantEvents(fleet.Delivered, 1)
	r.wantProblems("")
	r.lists(2, "7000010")
	r.wantProblems("invented")
}

func TestARequestWithoutAnAnswerIsOnlyNoted(t *testing.T) {
	r := running(t)
	r.request(1, "")
	r.timeOut()
	r.answer(1, typeBroadcast, acknowledged) // too late
	r.broadcast(1, acknowledged)
	r.lists(1, "7000001,7000002")
	r.Conclude()
	r.wantProblems("no-answer")
	r.wantText(kindSilent, "n0 ", "result is unknown", "buffered read")
	if got := r.Report(); r.Broken() || got.Unanswered != 1 || got.Operations != 2 || got.Succeeded != 1 {
		t.Errorf("%+v", got)
	}
}

func TestAMalformedAnswerFailsARunOnlyIfNoneOfItsTypeIsValid(t *testing.T) {
	for _, mended := range []bool{true, false} {
		r := running(t)
		r.broadcast(1, acknowledged+`,"message":7000001`)
		r.wantText(kindMalformed, `the field "message"`)
		if mended {
			r.broadcast(2, acknowledged+`,"msg_id":1700000000000`)
		}
		r.Conclude()
		if r.Broken() == mended {
			t.Errorf("mended is %v: %+v", mended, r.Report().Problems)
		}
	}
}

func TestInitOKMayHaveFurtherFieldsAndTopologyOKMayNot(t *testing.T) {
	r := starting(t)
	r.answer(1, typeInit, `"type":"init_ok","node_id":"n0"`)
	r.answer(1, typeTopology, `"type":"topology_ok","topology":{}`)
	if err := r.Started(1); err == nil || !strings.Contains(err.Error(), `the field "topology"`) || !r.Broken() {
		t.Error(err)
	}
}

func TestAnotherNodeMayAnswerForTheOneThatWasAsked(t *testing.T) {
	r := runningFor(t, Echo)
	r.request(1, "one")
	r.request(2, "two")
	r.say(3, "c2", `"type":"echo_ok","in_reply_to":2,"echo":"two"`)
	if r.nodes[1].operating() || !r.nodes[0].operating() || r.Report().Wrong != 0 {
		t.Errorf("%+v", r.Report())
	}
}

func TestAnEchoMustBeTheSame(t *testing.T) {
	for fields, want := range map[string]string{`,"echo":"\u0068i"`: "", `,"echo":"HI"`: "wrong", `,"echo":null`: "wrong", ``: "malformed"} {
		r := runningFor(t, Echo)
		r.request(1, "hi")
		r.answer(1, typeEcho, `"type":"echo_ok"`+fields)
		r.wantProblems(want)
	}
}

func TestIDsAreComparedAsJSON(t *testing.T) {
	for _, c := range []struct {
		first, second string
		node          int
		cause         string
	}{
		{`1`, `"1"`, 2, ""},
		{`9007199254740992`, `9007199254740993`, 2, ""},
		{`{"a":1,"b":2}`, `{"b": 2, "a": 1}`, 2, `n1 generated the ID {"b": 2, "a": 1}, as n0 had`},
		{`7`, `7`, 1, "count up under a lock"},
	} {
		r := runningFor(t, UniqueIDs)
		r.request(1, "")
		r.answer(1, typeGenerate, `"type":"generate_ok","id":`+c.first)
		r.request(c.node, "")
		r.answer(c.node, typeGenerate, `"type":"generate_ok","id":`+c.second)
		if c.cause == "" {
			r.wantProblems("")
		} else {
			r.wantText(KindWrong, c.cause)
		}
	}
}

func (r *rig) add(node, delta int, answer string) {
	r.request(node, fmt.Sprint(delta))
	r.answer(node, typeAdd, answer)
}

// finalReads has the three nodes give these counters, and judges them.
func (r *rig) finalReads(values ...int) {
	r.ReadAll()
	r.pass(readEvery)
	r.Poll()
	for i, value := range values {
		r.answer(i+1, typeRead, fmt.Sprintf(`"type":"read_ok","value":%d`, value))
	}
	r.Conclude()
}

const addOK = `"type":"add_ok"`

func TestAFinalReadMayCountAnyAddsThatFailed(t *testing.T) {
	for value := range 14 {
		r := runningFor(t, GCounter)
		r.StopPolling()
		r.add(1, 3, addOK)
		r.add(2, 4, `"type":"error","code":22`)
		r.request(3, "2")
		r.timeOut()
		r.finalReads(3, 3, value)
		if right := slices.Contains([]int{3, 5, 7, 9}, value); right != (r.Report().Wrong == 0) {
			t.Errorf("%d: %+v", value, r.Report().Problems)
		}
	}
}

func TestAWrongCounterHasItsCause(t *testing.T) {
	for cause, c := range map[string]struct {
		before func(*rig)
		reads  []int
	}{
		"n1 reads 8 in the end, but the adds sum to 5: an add was counted twice": {reads: []int{5, 8, 5}},
		"only what was added at n0":   {reads: []int{2, 3, 0}},
		"less than was added at n1":   {reads: []int{5, 0, 5}},
		"not all adds have reached":   {reads: []int{5, 5, 2}},
		"acknowledged adds were lost": {reads: []int{4, 4, 4}, before: func(r *rig) { r.say(1, linKV, `"type":"read","key":"k"`) }},
		"all nodes agree on a total that is too low": {reads: []int{4, 4, 4}, before: func(r *rig) {
			r.Do(fleet.Of(fleet.Isolate, 1))
			r.say(2, "n0", gossip)
		}},
		"a partition dropped": {reads: []int{5, 5, 2}, before: func(r *rig) {
			r.Do(fleet.Of(fleet.Isolate, 3))
			r.say(2, "n2", gossip)
		}},
		`2.0 s after the first request, n1 wrote 3 to "k" in lin-kv when it had last seen no value, but another node had written 2`: {reads: []int{3, 3, 3}, before: func(r *rig) {
			r.say(2, linKV, `"type":"read","key":"k"`)
			r.say(1, linKV, `"type":"write","key":"k","value":2`)
			r.say(2, linKV, `"type":"write","key":"k","value":3`)
		}},
		`"k" in seq-kv was stale`: {reads: []int{5, 5, 2}, before: func(r *rig) {
			for i := 0; r.services[0].StaleReads == 0; i++ {
				r.say(1, seqKV, fmt.Sprintf(`"type":"write","key":"k","value":%d`, i))
				r.say(3, seqKV, `"type":"read","key":"k"`)
			}
		}},
	} {
		r := runningFor(t, GCounter)
		r.add(1, 2, addOK)
		r.add(2, 3, addOK)
		r.say(1, "n1", gossip)
		r.pass(2 * time.Second)
		if c.before != nil {
			c.before(r)
		}
		r.finalReads(c.reads...)
		r.wantText(KindWrong, cause)
	}
}

// serveClients answers each operation at once, except at a node that is stuck, and returns the requests by node and type.
func (r *rig) serveClients(stuck int) map[string]int {
	counts := map[string]int{}
	fields := map[string]string{typeRead: `,"messages":[]`}
	if r.workload == GCounter {
		fields[typeRead] = `,"value":0`
	}
	for r.loading() {
		r.Advance(r.Deadline())
		r.Poll()
		for _, n := range r.nodes {
			if kind := n.awaited(); kind != "" && n.Number != stuck {
				counts[kind]++
				counts[n.Name]++
				r.answer(n.Number, kind, fmt.Sprintf(`"type":"%s_ok"%s`, kind, fields[kind]))
			}
		}
	}
	return counts
}

func TestClientsKeepTheirRateAndTheirMix(t *testing.T) {
	for workload, reads := range map[Workload]int{Broadcast: 250, GCounter: 333} {
		r := runningFor(t, workload)
		r.StopPolling()
		r.StartClients(10*time.Millisecond, 5*time.Second, 0)
		counts := r.serveClients(0)
		near := func(got, want int) bool { return max(got-want, want-got) < 40 }
		if !near(r.Report().Operations, 500) || !near(counts[typeRead], reads) || counts["n0"]-counts["n2"] > 1 || r.Busy() {
			t.Errorf("%s: %v", workload, counts)
		}
	}
}

func TestAStuckNodeGetsOneOperationAtATime(t *testing.T) {
	r := runningFor(t, GCounter)
	r.StopPolling()
	r.StartClients(10*time.Millisecond, 6*time.Second, 0)
	r.serveClients(2)
	if got := r.Report(); got.Unanswered != 1 || got.Operations != got.Succeeded+2 || got.Succeeded < 500 || !r.Busy() {
		t.Errorf("%+v", got)
	}
}

func TestStableLatencyEndsWithTheLastReadThatLacksAValue(t *testing.T) {
	r := running(t)
	r.StopPolling()
	r.request(1, "")
	r.pass(50 * time.Millisecond)
	r.answer(1, typeBroadcast, acknowledged)
	r.pass(100 * time.Millisecond)
	r.lists(2, "")
	r.broadcast(1, acknowledged)
	r.pass(200 * time.Millisecond)
	r.read(r.nodes[2])
	r.pass(time.Second) // a read counts from its beginning
	r.answer(3, typeRead, `"type":"read_ok","messages":[]`)
	r.broadcast(1, acknowledged)
	r.broadcast(1, acknowledged) // never stable
	r.say(1, "n1", gossip)
	r.say(1, linKV, `"type":"read"`)
	r.pass(time.Second)
	r.lists(1, "7000001,7000002,7000003")
	got := r.Report()
	if l := got.Stable; StableShare(&got) != " (of only 3 of the 4 values)" || l.P50MS != 200 || l.MaxMS != 300 || l.Slowest.Text != "n2 still lacked 7000001, given to n0, after 300 ms" {
		t.Errorf("%+v, %+v", l, l.Slowest)
	}
	if got.Operations != 7 || got.PerOperation != 0.429 {
		t.Errorf("%d operations with %v messages each, want 7 with 3 in all", got.Operations, got.PerOperation)
	}
}
