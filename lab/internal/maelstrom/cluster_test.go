package maelstrom

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/lab/fleet"
	"hearsay/lab/internal/framelog"
	"hearsay/lab/quantity"
)

// rig is a cluster whose nodes and clock are played by the test.
type rig struct {
	*Cluster
	t      *testing.T
	input  map[int][]string
	full   bool // no node reads
	events []fleet.Event
}

func (r *rig) Queue(events ...fleet.Event) { r.events = append(r.events, events...) }

func (r *rig) Write(node int, line []byte) bool {
	if !r.full {
		r.input[node] = append(r.input[node], string(line))
	}
	return !r.full
}

// starting returns three broadcast nodes that have not answered init.
func starting(t *testing.T) *rig { return startingFor(t, Broadcast) }

func startingFor(t *testing.T, w Workload) *rig {
	r := &rig{t: t, input: map[int][]string{}}
	r.Cluster = New(time.Unix(1e9, 0), w, "line", 1, r, &framelog.Log{})
	r.Do(fleet.New(nil, 3))
	return r
}

func running(t *testing.T) *rig { return runningFor(t, Broadcast) }

func runningFor(t *testing.T, w Workload) *rig {
	r := startingFor(t, w)
	for node := 1; node <= 3; node++ {
		r.greet(node)
	}
	return r
}

func (r *rig) greet(node int) {
	r.answer(node, typeInit, `"type":"init_ok"`)
	if r.workload == Broadcast {
		r.answer(node, typeTopology, `"type":"topology_ok"`)
	}
}

func (r *rig) pass(d time.Duration) { r.Advance(r.clock.wall.Add(d)) }

func (r *rig) say(node int, dest, fields string) bool {
	return r.Receive(node, Parse(fmt.Appendf(nil, `{"src":%q,"dest":%q,"body":{%s}}`+"\n", Name(node), dest, fields)))
}

// answer replies to the node's newest request of a type.
func (r *rig) answer(node int, request, fields string) {
	r.t.Helper()
	for _, line := range slices.Backward(r.input[node]) {
		var m struct {
			Src  string
			Body labBody
		}
		if json.Unmarshal([]byte(line), &m) == nil && m.Body.Type == request {
			r.say(node, m.Src, fmt.Sprintf(`"in_reply_to":%d,%s`, m.Body.MsgID, fields))
			return
		}
	}
	r.t.Fatalf("n%d got no %s", node, request)
}

func (r *rig) broadcast(node int, answer string) {
	r.t.Helper()
	r.request(node, "")
	r.answer(node, typeBroadcast, answer)
}

func (r *rig) request(node int, text string) {
	r.t.Helper()
	if _, err := r.Request(node, text, nil); err != nil {
		r.t.Fatal(err)
	}
}

// timeOut lets the time for an answer pass.
func (r *rig) timeOut() {
	r.pass(answerWithin + 1)
	r.Poll()
}

// wantText checks the first problem of a kind.
func (r *rig) wantText(kind string, parts ...string) {
	r.t.Helper()
	problems := r.Report().Problems
	i := slices.IndexFunc(problems, func(p fleet.NodeProblem) bool { return p.Kind == kind })
	for _, part := range parts {
		if i < 0 || !strings.Contains(problems[i].Text, part) {
			r.t.Errorf("no problem %s with %q among %+v", kind, part, problems)
		}
	}
}

func (r *rig) lists(node int, values string) {
	r.read(r.nodes[node-1])
	r.answer(node, typeRead, `"type":"read_ok","messages":[`+values+`]`)
}

func (r *rig) wantGossip(node, want int) {
	r.t.Helper()
	if got := strings.Count(strings.Join(r.input[node], ""), "gossip"); got != want {
		r.t.Errorf("n%d got %d messages, want %d", node, got, want)
	}
}

func (r *rig) wantEvents(kind fleet.Kind, want int) []fleet.Event {
	r.t.Helper()
	got := slices.DeleteFunc(slices.Clone(r.events), func(e fleet.Event) bool { return e.Kind != kind })
	if len(got) != want {
		r.t.Fatalf("%d events %q, want %d", len(got), kind, want)
	}
	return got
}

func (r *rig) wantProblems(want string) {
	r.t.Helper()
	problems := Grouped(r.Report().Problems)
	if got := quantity.Join(problems, " ", func(p fleet.NodeProblem) string { return p.Kind }); got != want {
		r.t.Errorf("the problems are %+v, want %q", problems, want)
	}
	for _, p := range problems {
		if !strings.HasPrefix(p.Text, Name(p.Node)+" ") || p.Text != quantity.Plain(p.Text) || strings.Contains(p.Text, "%!") {
			r.t.Errorf("%q is no plain sentence about its node", p.Text)
		}
	}
}

const (
	acknowledged = `"type":"broadcast_ok"`
	gossip       = `"type":"gossip","v":7000001`
)

func TestTopologies(t *testing.T) {
	for topology, want := range map[Topology]string{
		"grid": "2,4/1,3,5/2/1,5/2,4", "line": "2/1,3/2,4/3,5/4", "total": "2,3,4,5/1,3,4,5/1,2,4,5/1,2,3,5/1,2,3,4",
		"tree": "2,3/1,4,5/1/2/2", "tree3": "2,3,4/1,5/1/1/2", "tree4": "2,3,4,5/1/1/1/1",
	} {
		var all [][]int
		for node := 1; node <= 5; node++ {
			all = append(all, topology.neighbors(node, 5))
		}
		if got := quantity.Groups(all); got != want {
			t.Errorf("%s is %s, want %s", topology, got, want)
		}
	}
}

func TestValuesAreFoundInAnyBody(t *testing.T) {
	for body, want := range map[string][]int{
		`{"a":[{"b":7000002},7000001,7000002]}`:           {0, 1},
		`{"7000001":true,"id":"n0-7000003"}`:              {0, 2},
		`[7000001.0,7.000002e+06,7.000003E6]`:             {0, 1, 2},
		`[17000001,70000011,0.7000001,7000001.5,7000000]`: nil,
	} {
		if got := recognize([]byte(body)).indexes; !slices.Equal(got, want) {
			t.Errorf("%s has %v, want %v", body, got, want)
		}
	}
}

func TestTheFirstMessageIsTheHopAndAReadProvesIt(t *testing.T) {
	r := running(t)
	r.broadcast(1, acknowledged)
	r.say(1, "n1", gossip)
	r.pass(time.Millisecond)
	arrival := r.Now()
	r.say(2, "n2", gossip)
	r.pass(time.Millisecond)
	for range 2 * maxCopies {
		r.say(1, "n2", gossip)
	}
	r.wantEvents(fleet.Delivered, 0)
	r.lists(3, "7000001")
	r.lists(3, "7000001")
	if e := r.wantEvents(fleet.Delivered, 1)[0]; !e.At.Equal(arrival) || e.Message.Hops != 2 {
		t.Errorf("delivered at %v after %d hops, want %v and 2", e.At, e.Message.Hops, arrival)
	}
	spans := r.Spans()
	atN2 := spans[1].ScopeSpans[0].Spans
	atN3 := spans[2].ScopeSpans[0].Spans
	if !slices.Equal(atN3[0].ParentSpanId, atN2[0].SpanId) || len(atN3) != 1+maxCopies || r.Report().Duplicates != 2*maxCopies {
		t.Errorf("n2 has the spans %v, and the report is %+v", atN3, r.Report())
	}
	r.lists(3, "")
	r.wantEvents(Lacks, 1)
	r.wantProblems("")
}

func TestAnIgnoredMessageDoesNotTimeTheDelivery(t *testing.T) {
	r := running(t)
	r.broadcast(1, acknowledged)
	r.say(1, "n1", gossip)
	r.pass(time.Second)
	r.lists(2, "")
	r.lists(2, "7000001")
	if e := r.wantEvents(fleet.Delivered, 1)[0]; !e.At.Equal(r.Now()) {
		t.Errorf("delivered %v before a read that lacked it", r.Now().Sub(e.At))
	}
}

func TestAReadFromBeforeTheBroadcastLacksNothing(t *testing.T) {
	r := running(t)
	r.Poll()
	r.broadcast(1, acknowledged)
	r.answer(1, typeRead, `"type":"read_ok","messages":null`)
	r.wantEvents(Lacks, 0)
	r.lists(1, "")
	r.wantEvents(Lacks, 1)
}

func TestARangeIsJudgedByRead(t *testing.T) {
	r := running(t)
	for range 3 {
		r.broadcast(1, acknowledged)
	}
	r.say(1, "n1", `"range":[7000001,7000003]`)
	r.lists(2, "7000001,7000002,7000003")
	r.wantEvents(fleet.Delivered, 3)
	r.wantProblems("unrecognized")
	if r.Broken() || r.Report().Unrecognized != 1 {
		t.Errorf("%+v", r.Report())
	}
}

func TestFaultsDropMessages(t *testing.T) {
	for _, fault := range []fleet.Fault{
		fleet.Split([]int{1}, []int{2, 3}), fleet.Of(fleet.Isolate, 2), fleet.Of(fleet.Kill, 2), {Kind: fleet.Loss, Peers: []int{1}, Share: 1},
	} {
		r := running(t)
		r.Do(fault)
		r.say(1, "n1", gossip)
		r.Do(fleet.Of(fleet.Heal))
		r.say(1, "n2", gossip)
		r.wantGossip(2, 0)
		r.wantGossip(3, 1)
		if r.Report().Dropped != 1 {
			t.Errorf("%v: %+v", fault, r.Report())
		}
	}
}

func TestMessagesWaitForADelayAPauseAndAStart(t *testing.T) {
	r := running(t)
	r.Do(fleet.Fault{Kind: fleet.Delay, Peers: []int{1}, By: quantity.Spread{Mean: time.Second}})
	r.say(1, "n1", gossip)
	r.pass(time.Second - 1)
	r.wantGossip(2, 0)
	r.Advance(r.Deadline())
	r.wantGossip(2, 1)

	r.read(r.nodes[1])
	r.Do(fleet.Of(fleet.Pause, 2))
	r.say(3, "n1", gossip)
	r.pass(time.Minute)
	r.wantGossip(2, 1)
	r.Do(fleet.Of(fleet.Resume, 2))
	r.Poll()
	r.wantGossip(2, 2)

	r.Do(fleet.Of(fleet.Kill, 2))
	r.Do(fleet.Of(fleet.Start, 2))
	r.say(3, "n1", gossip)
	r.wantGossip(2, 2)
	r.greet(2)
	r.wantGossip(2, 3)
	r.wantProblems("")
}

func TestAHeldNetworkDeliversOneMessageForEachStep(t *testing.T) {
	r := running(t)
	r.SetPace(fleet.Pace{Paused: true, Speed: 1})
	r.say(1, "n1", gossip)
	r.say(1, "n1", gossip)
	for want := range 3 {
		r.pass(time.Minute)
		r.Poll()
		r.wantGossip(2, want)
		r.Step()
	}
	r.wantProblems("")
}

func TestAnUnknownDestGetsErrorOne(t *testing.T) {
	r := running(t)
	r.say(1, "lin-tso", `"msg_id":5`)
	if got := r.input[1][2]; !strings.Contains(got, `"type":"error","in_reply_to":5,"code":1`) {
		t.Error(got)
	}
	r.wantText("unknown-dest", "n0 to n2", "seq-kv, lin-kv, lww-kv")
}

func TestEachMistakeHasItsSentence(t *testing.T) {
	writes := func(line string) func(*rig) { return func(r *rig) { r.Receive(1, Parse([]byte(line))) } }
	large := func(r *rig) {
		for range 5 {
			r.say(1, "n1", `"a":"`+strings.Repeat("x", MaxLine/2)+`"`)
		}
	}
	for want, mistake := range map[string]func(*rig){
		"not-json":      writes("\x1b[2Jhello\n"),
		"not-a-message": writes(`{"Src":"n0","Dest":"n1","Body":{}}` + "\n"),
		"no-line-break": writes(`{}`),
		"endless-line":  writes(strings.Repeat("x", MaxLine+1)),
		"unknown-src":   writes(`{"src":"me","dest":"n1","body":{}}` + "\n"),
		"no-request":    func(r *rig) { r.say(1, clientName, acknowledged) },
		"wrong-type":    func(r *rig) { r.broadcast(1, `"type":"ok"`) },
		"rejected":      func(r *rig) { r.broadcast(1, `"type":"error","code":10`) },
		"crash":         func(r *rig) { r.Ended(1, "exit status 1", []string{"oh\x1b"}) },
		"invented":      func(r *rig) { r.lists(1, `7000001`) },
		"broadcast-error": func(r *rig) {
			r.broadcast(1, `"type":"error","code":13`)
			r.lists(1, `7000001`)
		},
		"broadcast-error invented": func(r *rig) {
			r.broadcast(1, `"type":"error","code":11`)
			r.lists(1, `7000001`)
		},
		"no-list": func(r *rig) {
			r.Poll()
			r.answer(1, typeRead, `"type":"read_ok","values":[]`)
		},
		"no-answer": func(r *rig) {
			r.Poll()
			r.pass(answerWithin + 1)
			r.Poll()
		},
		"read-error unreadable": func(r *rig) {
			r.ReadAll()
			for range readTries {
				r.pass(retryEvery)
				r.Poll()
				r.answer(1, typeRead, `"type":"error","code":11`)
			}
		},
		"malformed":          func(r *rig) { r.broadcast(1, acknowledged+`,"msg_id":null`) },
		"malformed-envelope": writes(`{"src":"n0","dest":"n1","body":{},"note":1}` + "\n"),
		"service-request":    func(r *rig) { r.say(1, seqKV, `"type":"read_ok_ok"`) },
		"not-reading": func(r *rig) {
			r.full = true
			r.say(1, "n1", gossip)
		},
		"storm": func(r *rig) {
			for range stormBurst + 10 {
				r.say(1, "n1", gossip)
			}
			r.wantGossip(2, stormBurst)
		},
		"fruitless": func(r *rig) {
			for i := range maxFruitless {
				r.say(1+i%3, "n1", gossip)
				r.pass(time.Second / stormRate / 2)
			}
		},
		"under-way": func(r *rig) {
			r.SetPace(fleet.Pace{Paused: true, Speed: 1})
			large(r)
		},
		"waiting": func(r *rig) {
			r.Do(fleet.Of(fleet.Pause, 2))
			large(r)
		},
	} {
		t.Run(want, func(t *testing.T) {
			r := running(t)
			mistake(r)
			r.wantProblems(want)
		})
	}
}

func TestRetriesIntoACutAreNoStorm(t *testing.T) {
	r := running(t)
	r.Do(fleet.Of(fleet.Isolate, 2))
	for range stormBurst + 10 {
		r.say(1, "n1", gossip)
	}
	r.Do(fleet.Of(fleet.Heal))
	r.say(1, "n1", gossip)
	r.wantGossip(2, 1)
	r.wantProblems("")
}

func TestWithClientsAStormLosesNothingAndOnlyGetsANote(t *testing.T) {
	r := running(t)
	r.StopPolling()
	for range stormBurst + 10 {
		r.say(1, "n1", gossip)
	}
	if r.say(1, "n1", gossip) {
		t.Error("the shell is not told to read the node slowly")
	}
	r.wantGossip(2, stormBurst+11)
	r.wantProblems("rate")
	if r.Broken() {
		t.Error("the storm fails the run")
	}
}

func TestManyLinesAreNamedAsACauseOfSilence(t *testing.T) {
	r := running(t)
	r.Poll()
	for range swampedLines {
		r.say(1, "n1", gossip)
	}
	r.timeOut()
	r.wantText(kindSilent, "200 other lines", "storm")
}

func TestNoNodeIsBlamedForAStallOfTheLab(t *testing.T) {
	r := running(t)
	r.Poll()
	r.pass(time.Minute)
	r.Stalled(time.Minute)
	r.Poll()
	r.wantProblems("")
}

func TestTheEndOfInputTellsABufferFromSilence(t *testing.T) {
	r := starting(t)
	r.GiveUp(1)
	r.GiveUp(2)
	r.answer(1, typeInit, `"type":"init_ok"`)
	r.Ended(2, "exit status 0", nil)
	r.wantProblems("not-flushed no-init-ok")
}

func FuzzALineNeverBreaksTheCluster(f *testing.F) {
	f.Add(`{"src":"n0","dest":"c1","body":{"type":"read_ok","in_reply_to":8,"messages":[7000001,7000009,null]}}`)
	f.Add(`{"src":"n0","dest":"n-1","body":{"type":7,"msg_id":[]}}`)
	f.Add(`{"src":"n0","dest":"n0","body":{"v":7000001e0}}`)
	f.Fuzz(func(t *testing.T, line string) {
		r := running(t)
		r.broadcast(1, acknowledged)
		r.Poll()
		r.Receive(1, Parse([]byte(line+"\n")))
		clear(r.input)
		r.say(2, "n2", gossip)
		r.wantGossip(3, 1)
	})
}

func TestStallsAreReportedFromTheFirstBroadcast(t *testing.T) {
	r := running(t)
	for range 3 {
		r.pass(3 * time.Second)
		r.Stalled(time.Second)
		r.broadcast(1, `"type":"broadcast_ok"`)
	}
	if got := r.Report(); got.StalledMS != 2000 || got.ElapsedMS != 6000 {
		t.Errorf("stalled for %v of %v ms, want 2000 of 6000", got.StalledMS, got.ElapsedMS)
	}
}
