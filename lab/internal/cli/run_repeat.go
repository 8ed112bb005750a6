package cli

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"time"

	"github.com/shirou/gopsutil/v4/cpu"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/scenario"
)

const (
	// loadEvery is how often --repeat measures the machine's load. A new run needs about that long to show its own load.
	loadEvery = 3 * time.Second
	// One more run is allowed while the processors are idle for over roomyIdle of the time, and one fewer below tightIdle.
	// The margin protects the nodes' timers, which a saturated machine would delay.
	roomyIdle = 0.4
	tightIdle = 0.15
	// runsPerCPU limits the runs at once on an idle machine.
	runsPerCPU = 4
)

// repeatFlags make the lab run a scenario until it fails.
type repeatFlags struct {
	Repeat   *int `help:"Run the scenario up to N times, with the seeds from --seed on, and stop at the first failure. Only that run's folder is kept." placeholder:"N"`
	Parallel *int `help:"With --repeat: how many runs at once. Default: with --node or --engine sim, as many as the idle processors allow; otherwise 1." placeholder:"N"`
}

func (c *runCmd) checkRepeat() error {
	switch {
	case c.Repeat == nil && c.Parallel != nil:
		return errors.New("--parallel is for --repeat: add that, as in --repeat 20")
	case c.Repeat == nil:
		return nil
	case c.Seeds != nil:
		return errors.New("--repeat and --seeds both choose the seeds: leave one out")
	case *c.Repeat < 1 || *c.Repeat > maxSeeds:
		return fmt.Errorf("--repeat %d: choose 1 to %d runs", *c.Repeat, maxSeeds)
	case c.Parallel != nil && *c.Parallel < 1:
		return fmt.Errorf("--parallel %d: choose 1 or more runs at once", *c.Parallel)
	case c.Parallel != nil && *c.Parallel > 1 && !c.canOverlap():
		return errors.New("--parallel is for --node and --engine sim, whose runs cannot meet on a network: leave it out")
	}
	return nil
}

func (c *runCmd) canOverlap() bool { return c.Node != nil || c.Engine == "sim" }

// repetition is the state of --repeat for one scenario.
type repetition struct {
	cmd          *runCmd
	s            streams
	width        int // How many runs may be under way.
	running      int
	passed       int
	inconclusive int // How many of the passed runs had no finished round.
	failed       *finished
	err          error
}

// finished is the result of a job.
type finished struct {
	job
	evidence
	err error
}

// repeat runs each scenario until it fails, and does not start the scenarios after a failed one.
func (c *runCmd) repeat(ctx context.Context, s streams, all []*scenario.Scenario) error {
	for _, sc := range all {
		r := &repetition{cmd: c, s: s, width: 1}
		if c.Parallel != nil {
			r.width = *c.Parallel
		}
		r.say("%s: up to %s, from seed %d\n", sc.Name, quantity.Count(*c.Repeat, "run"), c.Seed)
		r.run(ctx, sc)
		if err := r.conclude(); err != nil {
			return err
		}
	}
	return nil
}

// say prints a line for people, which must not be among the verdicts of --json.
func (r *repetition) say(format string, args ...any) {
	to := r.s.out
	if r.cmd.JSON {
		to = r.s.err
	}
	_, _ = fmt.Fprintf(to, format, args...)
}

func (r *repetition) run(ctx context.Context, sc *scenario.Scenario) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan finished)
	measure := time.NewTicker(loadEvery)
	defer measure.Stop()
	load := readLoad()
	for started := 0; ; {
		for ; started < *r.cmd.Repeat && r.running < r.width && ctx.Err() == nil; started++ {
			j := r.cmd.jobOf(sc, r.cmd.Seed+uint64(started), true, true)
			r.running++
			go func() {
				e, err := r.cmd.carryOut(ctx, r.s, j)
				results <- finished{j, e, err}
			}()
		}
		if r.running == 0 {
			return
		}
		select {
		case f := <-results:
			r.take(f)
			if r.failed != nil || r.err != nil {
				cancel()
			}
		case <-measure.C:
			before := load
			load = readLoad()
			if r.cmd.Parallel == nil && r.cmd.canOverlap() {
				r.width = adjustedWidth(r.width, load.idleSince(before))
			}
		}
	}
}

// take counts a finished run. Of several runs that fail at the same time, it keeps the first.
func (r *repetition) take(f finished) {
	r.running--
	switch {
	case f.err != nil && r.err == nil && r.failed == nil:
		r.err = f.err
	case f.err != nil:
	case f.verdict.OK:
		r.passed++
		if inconclusive(f.verdict) {
			r.inconclusive++
		}
		r.err = errors.Join(r.err, r.cmd.tell(r.s, f.evidence, f.job))
	case f.evidence.folder == nil: // The run was interrupted before it failed.
	case r.failed == nil:
		r.failed = &f
	default:
		f.evidence.folder.Discard()
	}
}

func (r *repetition) conclude() error {
	planned := *r.cmd.Repeat
	switch {
	case r.failed != nil:
		err := r.cmd.tell(r.s, r.failed.evidence, r.failed.job)
		r.say("%s passed, and the run with seed %d failed.\n", quantity.Count(r.passed, "run"), r.failed.seed)
		if err != nil {
			return err
		}
		return errTold
	case r.err != nil:
		return r.err
	case r.passed == 0:
		r.say("Interrupted before any run had ended, so there is no verdict.\n")
		return errTold
	case r.passed < planned:
		r.say("Interrupted: %d of %s ended, and passed. The rest did not end.\n", r.passed, quantity.Count(planned, "run"))
		r.warnIfInconclusive()
		return errTold
	}
	r.say("%d of %s passed.\n", r.passed, quantity.Count(planned, "run"))
	r.warnIfInconclusive()
	return nil
}

func (r *repetition) warnIfInconclusive() {
	if r.inconclusive > 0 {
		r.say("WARNING: INCONCLUSIVE passes: %d of %d. In those runs the nemesis finished none of its rounds, so a broken Raft can pass too.\n",
			r.inconclusive, r.passed)
	}
}

// adjustedWidth returns how many runs may be under way, given the share of time for which the processors were idle.
func adjustedWidth(width int, idle float64) int {
	switch {
	case idle > roomyIdle:
		return min(width+1, runsPerCPU*runtime.GOMAXPROCS(0))
	case idle < tightIdle:
		return max(width-1, 1)
	}
	return width
}

// machineLoad is the processor time since the machine's start, in seconds. It is zero if the system does not report it.
type machineLoad struct{ idle, busy float64 }

func readLoad() machineLoad {
	times, err := cpu.Times(false)
	if err != nil || len(times) == 0 {
		return machineLoad{}
	}
	t := times[0]
	return machineLoad{idle: t.Idle + t.Iowait, busy: t.User + t.System + t.Nice + t.Irq + t.Softirq + t.Steal}
}

// idleSince returns the idle share of the time since an earlier reading. An unknown load counts as no idle time.
func (l machineLoad) idleSince(before machineLoad) float64 {
	idle := l.idle - before.idle
	total := idle + l.busy - before.busy
	if total <= 0 {
		return 0
	}
	return idle / total
}
