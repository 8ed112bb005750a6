package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime/debug"
	"strings"
	"time"

	"hearsay/internal/core/planted"
	"hearsay/internal/quantity"
	"hearsay/internal/textfile"
	"hearsay/lab/internal/sim"
	"hearsay/lab/internal/sim/armed"
	"hearsay/lab/internal/sim/budget"
	"hearsay/lab/internal/sim/check"
	"hearsay/lab/internal/sim/otlp"
	"hearsay/lab/internal/sim/tell"
)

type simCheckCmd struct {
	Seeds    uint64         `default:"1000" help:"How many random schedules of faults to run."`
	From     uint64         `default:"1" help:"The first seed."`
	Peers    *quantity.Span `help:"How many peers to simulate in each fault schedule. Default: 6..12, or 2..8 with --ordinary." placeholder:"N..M"`
	Ordinary bool           `help:"Search only inside the promise that no acknowledged message is lost: all peers have healthy data folders, right clocks and default limits. The check then allows no exception."`
	Parallel int            `default:"${cpus}" help:"How many simulations run in parallel. Default: the number of processors." placeholder:"N"`
	Replay   string         `help:"Instead of searching, run the schedule in this file (- is standard input), and print what happens." placeholder:"FILE"`
	Trace    string         `help:"With --replay or one seed: write the run as spans (OTLP JSON), for Jaeger." placeholder:"FILE" type:"path"`
	All      bool           `help:"With --replay or one seed: print every event, not only what led to the violation."`
	Planted  string         `help:"Enable this deliberate bug, to check that the search finds it. This needs a build with -tags planted." placeholder:"NAME"`
	Digest   bool           `help:"Print one hash of everything that the peers sent, read, reported and saved. Use it to check that a refactoring does not change behavior."`
	Floor    bool           `help:"Fail if the schedules exercised any of the checked rules too rarely. The minimum is the rule's usual count in 2,000 schedules of 6..12 peers, minus a margin. With --ordinary, the bounds are for 1,000 schedules or more."`
	Budget   string         `help:"Fail if users put up with over a tenth more than this file allows: old messages, duplicates, false alarms, waits and the like. The file has the table that an earlier search printed." placeholder:"FILE"`
	JSON     bool           `help:"Print one JSON object on standard output."`
}

// maxCheckPeers is what one schedule may have: a thousand runs with more take too long.
const maxCheckPeers = 5000

// smallWorld is how many peers take little memory, even if it is collected seldom.
const smallWorld = 100

type simCheckResult struct {
	check.Result
	Violations  []simViolation `json:"violations"`
	Planted     *string        `json:"planted"`
	VirtualMS   int64          `json:"virtual_ms"`
	HealedMS    int64          `json:"healed_ms"`
	WallMS      int64          `json:"wall_ms"`
	Interrupted bool           `json:"interrupted"`        // seeds are those that were run until then
	Digest      string         `json:"digest,omitempty"`   // with --digest
	Ordinary    bool           `json:"ordinary,omitempty"` // armed then counts situations

	burden budget.Table
}

type simViolation struct {
	Seed   uint64 `json:"seed"`
	Rule   string `json:"rule"`
	Replay string `json:"replay"` // a command
	What   string `json:"what"`
}

func (c *simCheckCmd) check() error {
	usual := quantity.Span{First: 6, Last: 12}
	if c.Ordinary {
		usual = quantity.Span{First: 2, Last: 8}
	}
	c.Peers = cmp.Or(c.Peers, &usual)
	switch {
	case c.Ordinary && (c.Peers.First < usual.First || c.Peers.Last > usual.Last):
		return fmt.Errorf("--peers %v: an ordinary schedule has %d to %d", c.Peers, usual.First, usual.Last)
	case c.Ordinary && c.Replay != "":
		return errors.New(`--ordinary is for a search: leave it out, and begin an ordinary schedule's file with the line "ordinary yes"`)
	case !c.Ordinary && c.Peers.First < 3 || c.Peers.Last > maxCheckPeers:
		return fmt.Errorf("--peers %v: a schedule has 3 to %d", c.Peers, maxCheckPeers)
	case c.Seeds < 1:
		return errors.New("--seeds 0: at least 1")
	case c.Parallel < 1 || c.Parallel > maxParallel:
		return fmt.Errorf("--parallel %d: 1 to %d", c.Parallel, maxParallel)
	case c.Floor && (c.Replay != "" || c.Trace != "" || c.All):
		return errors.New("--floor is for a search, and not for one run")
	case c.Budget != "" && (c.Replay != "" || c.Trace != "" || c.All):
		return errors.New("--budget is for a search, and not for one run")
	case c.Seeds > 1 && c.Replay == "" && (c.Trace != "" || c.All):
		return errors.New("--trace and --all are for one run: use --replay FILE, or --seeds 1 --from SEED")
	}
	if err := writable("", c.Trace); err != nil {
		return err
	}
	if c.Planted == "" {
		return nil
	}
	bug, known := planted.Named(c.Planted)
	switch {
	case !known:
		names := quantity.Join(planted.All(), ", ", func(b planted.Info) string { return b.Name })
		return fmt.Errorf("--planted %s: there is no such bug; there are %s", c.Planted, names)
	case !planted.Possible:
		return errors.New("--planted: this build has no planted bugs: go run -tags planted ./lab sim check …")
	}
	planted.Plant(bug)
	return nil
}

func (c *simCheckCmd) Run(ctx context.Context, s streams) error {
	if err := c.check(); err != nil {
		return misused(err)
	}
	if c.Replay != "" {
		schedule, err := c.read(s.in)
		if err != nil {
			return misused(fmt.Errorf("--replay %s: %w", c.Replay, err))
		}
		return c.tell(ctx, s, schedule)
	}
	if c.Trace != "" || c.All {
		draw := check.Make
		if c.Ordinary {
			draw = check.MakeOrdinary
		}
		return c.tell(ctx, s, draw(c.From, int(c.Peers.First), int(c.Peers.Last)))
	}
	return c.search(ctx, s)
}

func (c *simCheckCmd) search(ctx context.Context, s streams) error {
	allowed, err := c.readBudget()
	if err != nil {
		return misused(fmt.Errorf("--budget %s: %w", c.Budget, err))
	}
	if c.Peers.Last <= smallWorld {
		// Worlds of a few megabytes come and go: a fifth of the time went into collecting them.
		defer debug.SetGCPercent(debug.SetGCPercent(400))
	}
	bar := tell.NewProgress(s.err)
	began := time.Now()
	stop := func() bool { return ctx.Err() != nil }
	search := check.Search{From: c.From, Seeds: c.Seeds, Least: int(c.Peers.First), Most: int(c.Peers.Last), Parallel: c.Parallel, Stop: stop}
	search.Ordinary = c.Ordinary
	search.Tell = func(r *check.Result) {
		bar.Show("%s of %s, %s", quantity.Number(int(r.Seeds)), quantity.Count(int(c.Seeds), "seed"), quantity.Count(len(r.Found), "violation"))
	}
	r := search.Run()
	bar.Done()
	out := c.result(r, began)
	for i, f := range r.Found {
		v := simViolation{Seed: f.Seed, Rule: f.Violation.Rule, What: f.Violation.What, Replay: c.seedCommand(f.Seed)}
		// The first is shrunk: the others are as like as not the same bug.
		if i == 0 && ctx.Err() == nil {
			w := s.out
			if c.JSON {
				w = s.err
			}
			if file := f.Explain(w, c.Planted, stop); file != "" {
				v.Replay = c.command("--replay %s", file)
			}
			fmt.Fprintf(w, "to see it again: %s\n\n", v.Replay)
		}
		out.Violations = append(out.Violations, v)
	}
	out.Interrupted = ctx.Err() != nil
	var broken, interrupted error
	if n := len(r.Found); n > 0 {
		broken = fmt.Errorf("%d of %s break a promise", n, quantity.Count(int(r.Seeds), "schedule"))
	}
	if out.Interrupted {
		interrupted = errInterrupted
	}
	var unarmed error
	below := r.Armed.BelowFloor()
	if c.Ordinary {
		below = r.Armed.OutOfBounds()
	}
	if c.Floor && !r.Stopped && len(below) > 0 {
		unarmed = errors.New(strings.Join(below, "\n"))
	}
	var over error
	if c.Budget != "" && !r.Stopped {
		over = overBudget(out.burden, allowed)
	}
	return errors.Join(broken, interrupted, unarmed, over, printed(s.out, c.JSON, &out, func(w io.Writer) { summary(w, &out) }))
}

func (c *simCheckCmd) result(r *check.Result, began time.Time) simCheckResult {
	digest := ""
	if c.Digest {
		digest = fmt.Sprintf("%016x", r.Digest)
	}
	return simCheckResult{
		Ordinary: c.Ordinary, Digest: digest, Result: *r, Violations: []simViolation{}, Planted: c.bug(),
		VirtualMS: r.Virtual.Milliseconds(), HealedMS: r.Healed.Milliseconds(), WallMS: time.Since(began).Milliseconds(),
		burden: budget.Table{Search: c.kind(), From: c.From, Seeds: r.Seeds, Peers: c.Peers.String(), Figures: r.Burden},
	}
}

func (c *simCheckCmd) bug() *string {
	if c.Planted == "" {
		return nil
	}
	return &c.Planted
}

// seedCommand returns the command that runs one seed again.
func (c *simCheckCmd) seedCommand(seed uint64) string {
	if c.Ordinary {
		return c.command("--ordinary --from %d --seeds 1 --peers %v", seed, c.Peers)
	}
	return c.command("--from %d --seeds 1 --peers %v", seed, c.Peers)
}

// command is how to run something again, by this build and with the same bug.
func (c *simCheckCmd) command(format string, args ...any) string {
	tags, bug := "", ""
	if planted.Possible {
		tags = " -tags planted"
	}
	if c.Planted != "" {
		bug = " --planted " + c.Planted
	}
	return fmt.Sprintf("go run%s ./lab sim check %s%s", tags, fmt.Sprintf(format, args...), bug)
}

func summary(w io.Writer, r *simCheckResult) {
	fmt.Fprintf(w, "%s, %s, %s, %s of virtual time, %s, in %s\n", quantity.Count(int(r.Seeds), "schedule"), quantity.Count(r.Faults, "fault"),
		quantity.Count(r.Messages, "message"), quantity.Time(r.Virtual), quantity.Count(int(r.Events), "event"), quantity.Millis(float64(r.WallMS)))
	if r.Idle > 0 {
		fmt.Fprintf(w, "%s of them prove nothing: no message was at stake\n", quantity.Number(int(r.Idle)))
	}
	if r.Healed > 0 {
		fmt.Fprintf(w, "the slowest mesh was whole %s after the last fault (seed %d)\n", quantity.Time(r.Healed), r.Slowest)
	}
	if r.Ordinary {
		printSituations(w, r.Armed)
	} else {
		printArmed(w, r.Armed)
	}
	fmt.Fprint(w, r.burden)
	for _, v := range r.Violations {
		fmt.Fprintf(w, "seed %d: %s: %s\n    %s\n", v.Seed, v.Rule, v.What, v.Replay)
	}
	printDigest(w, r)
	if r.Enough {
		fmt.Fprintf(w, "the search stops after %s\n", quantity.Count(len(r.Violations), "violation"))
	}
	if len(r.Violations) == 0 {
		fmt.Fprintln(w, "no promise was broken")
	}
}

// printArmed says for each rule with exemptions in how many schedules it applied, of those that have its subject.
func printArmed(w io.Writer, tally armed.Tally) {
	if len(tally) == 0 {
		return
	}
	fmt.Fprintln(w, "coverage: in how many schedules each rule was armed (could have caught a fault), of those that it concerns:")
	for _, rule := range tally.Rules() {
		c := tally[rule]
		fmt.Fprintf(w, "    %-10s %6s of %6s  %3d %%\n", rule, quantity.Number(c.Armed), quantity.Number(c.Subject), c.Percent())
	}
}

// printSituations says how often each situation occurred in an ordinary search.
func printSituations(w io.Writer, tally armed.Tally) {
	fmt.Fprintln(w, "in how many schedules each situation occurred:")
	for _, name := range armed.Situations {
		c := tally[name]
		fmt.Fprintf(w, "    %-12s %7s  %5.1f %%\n", name, quantity.Number(c.Armed), 100*float64(c.Armed)/float64(max(c.Subject, 1)))
	}
}

func printDigest(w io.Writer, r *simCheckResult) {
	if r.Digest != "" {
		fmt.Fprintln(w, "digest", r.Digest)
	}
}

func (c *simCheckCmd) read(in io.Reader) (*check.Schedule, error) {
	var b []byte
	var err error
	if c.Replay == "-" {
		b, err = io.ReadAll(in)
	} else {
		b, err = os.ReadFile(c.Replay)
	}
	if err == nil {
		b, err = textfile.Decode(b)
	}
	if err != nil {
		return nil, err
	}
	return check.Parse(string(b))
}

func (c *simCheckCmd) tell(ctx context.Context, s streams, schedule *check.Schedule) error {
	a := check.NewAccount()
	o := check.Options{Account: a, Stop: func() bool { return ctx.Err() != nil }}
	var trace *otlp.Trace
	if c.Trace != "" {
		trace = otlp.New(schedule.Seed)
		o.Watch, o.Sampled = []sim.Watcher{trace}, true
	}
	began := time.Now()
	out := schedule.Run(o)
	v := out.Violation
	r := c.result(schedule.Result(out), began)
	var err error
	if v != nil {
		replay := c.seedCommand(schedule.Found)
		if c.Replay != "" {
			replay = c.command("--replay %s", c.Replay)
		}
		r.Violations = append(r.Violations, simViolation{Seed: schedule.Found, Rule: v.Rule, What: v.What, Replay: replay})
		err = v
	}
	if r.Interrupted = ctx.Err() != nil; r.Interrupted {
		err = errors.Join(err, errInterrupted)
	}
	err = errors.Join(err, printed(s.out, c.JSON, &r, func(w io.Writer) {
		fmt.Fprintln(w, schedule)
		printDigest(w, &r)
		switch {
		case c.All:
			fmt.Fprint(w, a.All())
		case v != nil:
			fmt.Fprint(w, a.Around(v))
		}
		if v == nil {
			fmt.Fprintf(w, "no promise was broken: %s took effect; under way meanwhile: %s of %s\n",
				quantity.Count(out.Faults, "fault"), quantity.Number(out.AtStake), quantity.Count(out.Messages, "message"))
			if out.Idle() {
				fmt.Fprintln(w, "that proves nothing: no message was at stake")
			}
		}
	}))
	if trace != nil {
		err = errors.Join(err, keepTrace(s.err, trace, c.Trace))
	}
	return err
}
