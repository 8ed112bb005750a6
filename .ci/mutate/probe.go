package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"
)

// A mutant that exceeds a limit (cap) counts as caught. The time limits apply to processor time, so that a busy machine does
// not make mutants count as caught.
const (
	capFactor   = 4               // a probe may take this many times as long as without a mutant
	capSlack    = 2 * time.Second // extra time on top of that
	baselineCap = 5 * time.Minute // the time limit for the run without a mutant
	memoryCap   = 2 << 20         // the memory limit, in KiB
	// stuckAfter is a wall-clock timeout for a process that neither exits nor uses up its processor time. It aborts the whole
	// measurement.
	stuckAfter = 30 * time.Minute
)

// probe is one test, or one schedule of the fault search. It runs in its own process.
type probe struct {
	name    string
	folder  string
	command []string

	// cost is the processor time of the baseline, which is the run without a mutant.
	cost    time.Duration
	reached map[int]bool // the mutants that could make a difference in the baseline run
}

type outcome int

const (
	passed outcome = iota
	failed
	capped
)

// baseline runs the probe without a mutant.
func (p *probe) baseline() error {
	result, output, cost, err := p.run("", baselineCap)
	if err != nil {
		return err
	}
	if result != passed {
		return fmt.Errorf("%s fails without a mutant, so mend that first:\n%s", p.name, output)
	}
	p.cost = cost
	p.reached = map[int]bool{}
	for line := range strings.Lines(output) {
		var id int
		if _, err := fmt.Sscanf(line, reachedPrefix+"%d", &id); err == nil {
			p.reached[id] = true
		}
	}
	return nil
}

// try runs the probe with all these mutants at once.
func (p *probe) try(ids []int) (outcome, error) {
	result, _, _, err := p.run(strings.Trim(fmt.Sprint(ids), "[]"), capFactor*p.cost+capSlack)
	return result, err
}

func (p *probe) run(mutant string, limit time.Duration) (result outcome, output string, cost time.Duration, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), stuckAfter)
	defer cancel()
	script := fmt.Sprintf(`ulimit -c 0 && ulimit -t %.0f && ulimit -d %d && exec "$@"`, limit.Seconds(), memoryCap)
	command := exec.CommandContext(ctx, "sh", append([]string{"-c", script, "sh"}, p.command...)...)
	command.Dir = p.folder
	command.Env = append(os.Environ(), "MUTANT="+mutant, "GOMAXPROCS=1", "GOGC=400", "GOMEMLIMIT=1GiB", "HEARSAY_NIGHTLY=",
		"RAPID_SEED=1", "RAPID_SHRINKTIME=0s", "RAPID_NOFAILFILE=true")
	var printed head
	command.Stdout = &printed
	command.Stderr = &printed
	err = command.Run()

	var exit *exec.ExitError
	switch {
	case ctx.Err() != nil:
		return 0, "", 0, fmt.Errorf("%s has not ended within %v: give it a timeout of its own", p.name, stuckAfter)
	case err == nil:
		result = passed
	case !errors.As(err, &exit):
		return 0, "", 0, fmt.Errorf("run %s: %w", p.name, err)
	case killed(exit) || outOfMemory(string(printed)):
		result = capped
	default:
		result = failed
	}
	return result, string(printed), command.ProcessState.UserTime() + command.ProcessState.SystemTime(), nil
}

func killed(exit *exec.ExitError) bool {
	status, ok := exit.Sys().(syscall.WaitStatus)
	return ok && status.Signaled()
}

func outOfMemory(output string) bool {
	return strings.Contains(output, "out of memory") || strings.Contains(output, "cannot allocate memory")
}

// head keeps the first maxOutput bytes that are written to it.
type head []byte

const maxOutput = 1 << 20

func (h *head) Write(p []byte) (int, error) {
	*h = append(*h, p[:min(len(p), maxOutput-len(*h))]...)
	return len(p), nil
}
