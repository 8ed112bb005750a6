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

// stage runs a whole scenario in the test's process and without waiting. A function plays all nodes.
type stage struct {
	*Cluster
	t     testing.TB
	inbox []*asked
}

// asked is a client's request, as a node gets it.
type asked struct {
	stage *stage
	node  int
	Src   string
	Body  struct {
		Type    string
		MsgID   int `json:"msg_id"`
		Key     string
		Msg     int
		Offsets map[string]int64
		Keys    []string
		Txn     [][3]json.RawMessage
		Element int
		Delta   int
	}
}

// program gets the requests of one millisecond together, so that it can interleave them.
type program func(requests []*asked)

// oneByOne is a program that finishes each request before it takes the next.
func oneByOne(handle func(*asked)) program {
	return func(requests []*asked) {
		for _, q := range requests {
			handle(q)
		}
	}
}

type noTap struct{}

func (noTap) ClientMessage(string, int, int, string, string, time.Time) uint64 { return 0 }

func (noTap) Message(int, int, string, string, time.Time, time.Time) uint64 { return 0 }
func (noTap) Arrived(uint64, int, time.Time)                                {}
func (noTap) Lost(uint64, string)                                           {}

func (s *stage) Queue(...fleet.Event) {}

func (s *stage) Write(node int, line []byte) bool {
	q := &asked{stage: s, node: node}
	if err := json.Unmarshal(line, q); err != nil {
		s.t.Fatalf("%s: %v", line, err)
	}
	s.inbox = append(s.inbox, q)
	return true
}

func (q *asked) reply(fields string) {
	line := fmt.Appendf(nil, `{"src":%q,"dest":%q,"body":{"in_reply_to":%d,%s}}`+"\n", Name(q.node), q.Src, q.Body.MsgID, fields)
	q.stage.Receive(q.node, Parse(line))
}

func (q *asked) acknowledge() { q.reply(`"type":"` + q.Body.Type + `_ok"`) }

func (q *asked) answer(field string, value []byte) {
	q.reply(fmt.Sprintf(`"type":"%s_ok",%q:%s`, q.Body.Type, field, value))
}

func (q *asked) refuse(code int) { q.reply(fmt.Sprintf(`"type":"error","code":%d`, code)) }

// newStage returns two nodes that have answered init.
func newStage(t testing.TB, w Workload) *stage {
	s := &stage{t: t}
	s.Cluster = New(time.Unix(1e9, 0), w, "", 1, s, noTap{})
	s.Do(fleet.New(nil, 2))
	s.StopPolling()
	s.serve(oneByOne((*asked).acknowledge))
	return s
}

func (s *stage) serve(p program) {
	requests := s.inbox
	s.inbox = nil
	p(requests)
}

// work lets time pass until the clients are done.
func (s *stage) work(p program) {
	for s.Busy() && !s.Broken() {
		step := time.Millisecond
		if len(s.inbox) == 0 && !s.loading() {
			step = 50 * time.Millisecond
		}
		s.Advance(s.clock.wall.Add(step))
		s.Poll()
		s.serve(p)
	}
}

// load makes about so many operations, two in a millisecond.
func (s *stage) load(operations int, p program) *stage {
	const gap = 500 * time.Microsecond
	s.StartClients(gap, time.Duration(operations)*gap, 0)
	s.work(p)
	return s
}

// conclude makes the final reads, and judges the run.
func (s *stage) conclude(p program) *stage {
	s.Advance(s.clock.wall.Add(10 * time.Second))
	s.ReadAll()
	s.work(p)
	if !s.Broken() {
		s.Conclude()
	}
	return s
}

func (s *stage) play(p program) *stage { return s.load(1000, p).conclude(p) }

func (s *stage) wantPass(notes ...string) {
	s.t.Helper()
	r := s.Report()
	var kinds []string
	for _, p := range Grouped(r.Problems) {
		kinds = append(kinds, p.Kind)
	}
	if r.Wrong > 0 || s.Broken() || r.Succeeded == 0 || !slices.Equal(kinds, notes) {
		s.t.Errorf("want a pass with the notes %q, got %d operations and %+v", notes, r.Succeeded, r.Problems)
	}
}

// wanted describes the example of an anomaly.
type wanted struct {
	anomaly    string
	operations int
	beyond     bool
	text       string
}

// wantAnomaly checks that the run has failed with this anomaly as its first.
func (s *stage) wantAnomaly(want wanted) fleet.NodeExample {
	s.t.Helper()
	r := s.Report()
	if len(r.Examples) == 0 || r.Wrong == 0 {
		s.t.Fatalf("want %s, got no anomaly and %+v", want.anomaly, r.Problems)
	}
	e := r.Examples[0]
	if e.Anomaly != want.anomaly || len(e.Operations) != want.operations || e.BeyondMaelstrom != want.beyond || !strings.Contains(e.Text, want.text) {
		s.t.Errorf("want %+v, got %+v", want, r.Examples)
	}
	for _, op := range e.Operations {
		if !IsClient(op.Client) || op.Text == "" || op.Ended.Before(op.Began) || strings.Contains(op.Text+e.Text, "%!") {
			s.t.Errorf("the example has the incomplete operation %+v", op)
		}
	}
	return e
}

// wantViolation checks that a problem fails the run.
func (s *stage) wantViolation(text string) {
	s.t.Helper()
	problems := s.Report().Problems
	if !slices.ContainsFunc(problems, func(p fleet.NodeProblem) bool { return p.Fails && strings.Contains(p.Text, text) }) {
		s.t.Errorf("want a violation with %q, got %+v", text, problems)
	}
}

// every returns a function that reports true at each nth call.
func every(n int) func() bool {
	calls := 0
	return func() bool {
		calls++
		return calls%n == 0
	}
}
