package scenario

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"hearsay/lab/internal/engine"
	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/fleet/simfleet"
)

// sketch is a scenario of four peers that begins with a whole mesh. Head has further lines of the file.
type sketch struct{ head, steps, expect string }

func (s sketch) parse() (*Scenario, error) {
	return Parse("a.yaml", fmt.Appendf(nil, "name: a\npeers: 4\nsteps: [wait: meshed, %s]\nexpect: [%s]\n%s\n", s.steps, s.expect, s.head))
}

// run runs the sketch in the simulator. Wrap may put another fleet in front of that; it may be nil.
func (s sketch) run(t *testing.T, seed uint64, wrap func(*simfleet.Fleet) fleet.Fleet) *Result {
	t.Helper()
	sc, err := s.parse()
	if err != nil {
		t.Fatal(err)
	}
	e, err := engine.New(t.Context(), sc.Engine("sim", seed))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(e.Close)
	if wrap != nil {
		e.Fleet = wrap(e.Fleet.(*simfleet.Fleet))
	}
	res, err := Run(t.Context(), sc, e, Config{Seed: seed})
	if err != nil {
		t.Fatal(err)
	}
	return res
}

func wantHolds(t *testing.T, res *Result) {
	t.Helper()
	for _, e := range res.Verdict.Expectations {
		if !e.OK {
			t.Errorf("seed %d: %s: want %s, got %s", res.Verdict.Seed, e.Name, e.Want, e.Got)
		}
	}
}

func wantFails(t *testing.T, res *Result, name, got string) {
	t.Helper()
	if !slices.ContainsFunc(res.Verdict.Expectations, func(e Outcome) bool { return e.Name == name && !e.OK && strings.Contains(e.Got, got) }) {
		t.Errorf("%s should fail with %q: %+v", name, got, res.Verdict.Expectations)
	}
}

const bothSidesSet = `partition: "1,2/3,4", send: {from: 1, topic: t, keep: true, text: old}, sleep: 2s,
  send: {from: 3, topic: t, keep: true, text: new}, sleep: 2s`

func TestValuesAreJudgedFromThePeersTables(t *testing.T) {
	wantFails(t, sketch{steps: bothSidesSet, expect: "values: agree"}.run(t, 1, nil), "values", `peer-1 has "old" (number 1 of peer-1), and peer-3 has "new"`)
	healed := bothSidesSet + ", heal: all"
	wantHolds(t, sketch{steps: healed, expect: "values: agree, values: {t: new}"}.run(t, 1, nil))
	wantFails(t, sketch{steps: healed, expect: "values: {t: old}"}.run(t, 1, nil), "values", `all peers have "new"`)
	wantFails(t, sketch{steps: healed, expect: "values: {t: null}"}.run(t, 1, nil), "values", `all peers have "new"`)
	deleted := healed + `, wait: delivered, send: {from: 2, topic: t, keep: true, text: ""}`
	wantHolds(t, sketch{steps: deleted, expect: "values: {t: null}"}.run(t, 1, nil))
	wantFails(t, sketch{steps: deleted, expect: "values: agree"}.run(t, 1, nil), "values", "proves nothing")
}

// forgetful is a fleet in which the last peer has no values, whatever it has delivered.
type forgetful struct{ *simfleet.Fleet }

func (f forgetful) Values(ctx context.Context, peer int) ([]fleet.Message, error) {
	if peer == 4 {
		return nil, nil
	}
	return f.Fleet.Values(ctx, peer)
}

func TestAValueThatWasDeliveredAndNotKeptFails(t *testing.T) {
	res := sketch{steps: "send: {topic: t, keep: true, text: x}", expect: "values: agree"}.run(t, 1, func(f *simfleet.Fleet) fleet.Fleet { return forgetful{f} })
	wantFails(t, res, "values", "peer-4 has no value")
}

func TestAValueThatOutlivesTheLogCostsNoMessages(t *testing.T) {
	s := sketch{
		head:   "options: {retain: 10s}",
		steps:  "read: all, send: {from: 1, topic: t, keep: true, text: x}, send: {from: all, count: 40, rate: 1/s}",
		expect: "lost: 0, unexpected: 0, silent: 0, unread: 0, traced: {at-least: 100%}, values: {t: x}",
	}
	res := s.run(t, 1, nil)
	wantHolds(t, res)
	figures, counters := res.Verdict.Figures, res.Verdict.Counters
	if figures.Published != 41 || figures.Delivered != 3*41 || res.Reader.Expected != 4*41 {
		t.Errorf("published %d, delivered %d, expected by readers %d", figures.Published, figures.Delivered, res.Reader.Expected)
	}
	if counters.Published != 41 || !counters.Agree {
		t.Errorf("the peers should have published no copies, and agree with the lab: %+v", counters)
	}
}

func TestAReaderIsNotBlamedForAValueThatLost(t *testing.T) {
	res := sketch{steps: "read: 3, " + bothSidesSet + ", heal: all", expect: "silent: 0, unread: 0, lost: 0"}.run(t, 1, nil)
	wantHolds(t, res)
	if res.Reader.Read != 1 {
		t.Errorf("the reader should have got only the winner: %+v", res.Reader)
	}
}

// censored is a fleet whose readers do not get some messages.
type censored struct {
	*simfleet.Fleet
	hides func(fleet.Message) bool
}

func (f censored) Read(ctx context.Context, peer int, c fleet.Cursor) (*fleet.Batch, error) {
	b, err := f.Fleet.Read(ctx, peer, c)
	if err == nil {
		b.Messages = slices.DeleteFunc(b.Messages, f.hides)
	}
	return b, err
}

func TestAReaderThatLacksTheLastValueIsBlamed(t *testing.T) {
	s := sketch{
		steps:  "read: 3, send: {from: 1, topic: t, keep: true, text: old}, wait: delivered, send: {from: 2, topic: t, keep: true, text: new}",
		expect: "silent: 0",
	}
	res := s.run(t, 1, func(f *simfleet.Fleet) fleet.Fleet {
		return censored{f, func(m fleet.Message) bool { return m.Text == "new" }}
	})
	wantFails(t, res, "silent", "lacks number 1 of peer-2")
}

func TestMistakesAboutTopicsAreReportedBeforeTheRun(t *testing.T) {
	const keeps = "send: {topic: t, keep: true, text: x}"
	for _, c := range []struct{ steps, expect, want string }{
		{"send: {topic: a/+}", "lost: 0", "has a wildcard"},
		{"send: {topic: " + strings.Repeat("x", 256) + "}", "lost: 0", "the limit is 255"},
		{"send: {keep: true}", "lost: 0", "need a topic"},
		{"send: {headers: {a: b}}", "lost: 0", "need a topic"},
		{"send: {topic: t, headers: [a]}", "lost: 0", "write headers: {unit: EUR}"},
		{"send: {topic: t, headers: {$a: b}}", "lost: 0", "$"},
		{"send: {topic: t, keep: true, size: 64KiB}", "lost: 0", "beside its topic"},
		{"send: {topic: t}", "values: agree", "no send keeps a value"},
		{keeps, "values: {u: x}", `no send keeps a value of "u"`},
		{keeps, "values: same", "write values: agree"},
		{keeps, "unread: 0", "no step reads"},
		{"read: all, read: 2, " + keeps, "lost: 0", "not both"},
		{"blackout: {for: 3}, " + keeps, "lost: 0", "with its unit"},
		{"blackout: 9, " + keeps, "lost: 0", "there is no peer 9"},
	} {
		_, err := sketch{steps: c.steps, expect: c.expect}.parse()
		if err == nil || !strings.HasPrefix(err.Error(), "a.yaml:") || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%.60s, %s: got %v, want %q", c.steps, c.expect, err, c.want)
		}
	}
}

// alien is a fleet of another system.
type alien struct{ *simfleet.Fleet }

func (alien) Foreign() bool { return true }

func TestOtherSystemsRefuseTopicsWithTheLine(t *testing.T) {
	sc, err := sketch{steps: "send: {topic: t}", expect: "lost: 0"}.parse()
	if err != nil {
		t.Fatal(err)
	}
	if err := sc.Can(alien{}); !errors.Is(err, fleet.ErrCannot) || !strings.Contains(err.Error(), "a.yaml:3: these peers do not support topics") {
		t.Errorf("got %v", err)
	}
}
