package scenario

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/fleet"
)

// The step that starts a consumer group, and the expectations about its work.
const (
	workKind     = "work"
	skippedKind  = "skipped"
	repeatedKind = "repeated"
)

// admitWithin is the timeout for a worker to join. It exceeds the peer's own admission timeout.
const admitWithin = 25 * time.Second

// workStep starts a worker at each of some peers. All are members of one group.
type workStep struct {
	at    []int
	share bool
}

func readWork(r *reader, n *yaml.Node, kind string) action {
	s := &workStep{}
	var at peers
	r.needs(n, kind, "at", "{at: [1, 2], share: true}", fields{"at": &at, "share": &s.share})
	s.at = numbers(string(at))
	if at != "" && len(s.at) != len(strings.Split(string(at), ",")) {
		r.fail(n.Line, kind+" does not name its peers by their numbers", "write work: {at: [1, 2]}")
	}
	return s
}

func (s *workStep) String() string {
	if s.share {
		return "workers at " + quantity.List(s.at) + " share the work"
	}
	return "workers at " + quantity.List(s.at) + " work one at a time"
}

func (s *workStep) check(c *checker) {
	for _, peer := range s.at {
		c.exist(strconv.Itoa(peer))
	}
	if c.work != nil && c.work.share != s.share {
		c.fail("a scenario has one group, which either shares its work or does not", "give the same share in each step work")
	}
	c.work = s
}

// do starts the workers one at a time. Without the option share, only one member of a group is active, and this order
// makes it the first worker.
func (s *workStep) do(ctx context.Context, r *run) error {
	r.say("%s", s)
	for _, peer := range s.at {
		w := r.crew.hire(peer, s.share)
		var why error
		admitted, err := r.until(ctx, admitWithin, func() bool {
			why = r.crew.admit(ctx, w)
			return why == nil || errors.Is(why, fleet.ErrCannot)
		})
		if err != nil {
			return err
		}
		if !admitted || why != nil {
			return fmt.Errorf("the worker at peer-%d cannot begin: %w", peer, why)
		}
	}
	return nil
}

// workLine is the line of the first step that starts workers, or 0.
func (s *Scenario) workLine() int {
	if i := slices.IndexFunc(s.Steps, func(st Step) bool { return st.Kind == workKind }); i >= 0 {
		return s.Steps[i].Line
	}
	return 0
}

// canWork returns an error, as FILE:LINE: cause, if the fleet cannot run the scenario's workers.
func (s *Scenario) canWork(f fleet.Fleet) error {
	_, can := f.(fleet.Readable)
	if line := s.workLine(); line > 0 && (!can || fleet.Foreign(f)) {
		return fleet.Cannot("%s:%d: these peers have no consumer groups; leave the step work out, and expect lost", s.File, line)
	}
	return nil
}

// workClaim limits either the jobs that the workers skipped silently, or the number of redeliveries.
type workClaim struct {
	kind string
	most int
}

func readWorkClaim(r *reader, n *yaml.Node, kind string) claim {
	c := &workClaim{kind: kind}
	r.value(n, kind, whole{&c.most, 0, maxMessages})
	return c
}

func (c *workClaim) want() string {
	if c.most == 0 {
		return "0"
	}
	return fmt.Sprintf("at most %d", c.most)
}

// patience returns how long a group may take to recover from a dead host.
func (c *workClaim) patience() time.Duration { return 20 * time.Second }

func (c *workClaim) check(k *checker) {
	k.spoken()
	if k.work == nil {
		k.fail("no step starts workers, so there is no work to judge", "put work: {at: [1, 2]} before the send")
	}
}

func (c *workClaim) judge(res *Result) (string, bool) {
	a := res.Verdict.Work
	switch {
	case a == nil || a.Jobs == 0:
		return "nothing was sent after the group began", false
	case res.Untold > 0:
		return fmt.Sprintf("peers could not report %d events", res.Untold), false
	case c.kind == repeatedKind:
		return fmt.Sprintf("%d (of %s)", a.Repeated, quantity.Count(a.Jobs, "job")), a.Repeated <= c.most
	}
	got := fmt.Sprintf("%d (handled %d of %d; missed %d, gaps %d)", a.Skipped, a.Handled, a.Jobs, a.Missed, a.Gaps)
	if a.Skipped > c.most {
		got += ": " + a.First
	}
	return got, a.Skipped <= c.most
}
