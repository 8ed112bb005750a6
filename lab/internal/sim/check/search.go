// Package check has the simulator look for broken promises: random schedules of faults, each from a seed
// alone, and each a run in two acts.
//
// Act one breaks things, and the World checks after every event what must always hold. Act two mends everything, and
// demands the rest of the promises within a time, as TigerBeetle's simulator does.
//
// A schedule that fails is shrunk to the smallest that still fails in the same way. It is text, which a person
// can read, change and run again:
//
//	go run ./lab sim check --replay FILE
//
// The same schedule is the same run, event for event, on any machine.
package check

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"hearsay/lab/internal/sim"
	"hearsay/lab/internal/sim/armed"
	"hearsay/lab/internal/sim/budget"
)

// Search runs the schedules of many seeds, several side by side.
type Search struct {
	From, Seeds uint64
	Least, Most int // peers
	Parallel    int
	Ordinary    bool // the schedules are those of MakeOrdinary
	Enough      int  // so many violations end the search; 0 is MaxFound
	// Stop is asked now and then, by several goroutines; true ends the search with what was found so far.
	Stop func() bool
	// Tell is told after each run, by one goroutine at a time.
	Tell func(*Result)
}

// MaxFound is how many violations end a search.
const MaxFound = 20

type Result struct {
	Seeds    uint64         `json:"seeds"`    // that were run
	Idle     uint64         `json:"idle"`     // of these, the runs that prove nothing, since nothing was at stake
	Faults   int            `json:"faults"`   // that took effect
	AtStake  int            `json:"at_stake"` // messages that were under way while one did
	Messages int            `json:"messages"` // all that were said, in act two as well
	Events   uint64         `json:"events"`
	Virtual  time.Duration  `json:"-"`
	Healed   time.Duration  `json:"-"`           // how long a mesh took to be whole after the last fault, at most
	Slowest  uint64         `json:"healed_seed"` // that it was, if Healed is not 0
	Found    []Found        `json:"-"`           // in the order of their seeds
	Stopped  bool           `json:"-"`           // before all seeds were run
	Enough   bool           `json:"enough"`      // since there were violations enough
	Armed    armed.Tally    `json:"armed"`       // how often each rule with exemptions applied
	Burden   budget.Figures `json:"burden"`      // What users put up with in the runs without a violation.
	Digest   uint64         `json:"-"`           // the sum of the digests of all runs, so their order does not matter
}

type Found struct {
	Seed      uint64
	Schedule  *Schedule
	Violation *sim.Violation
}

func (s *Search) Run() *Result {
	draw := Make
	if s.Ordinary {
		draw = MakeOrdinary
	}
	r := &Result{}
	var mu sync.Mutex // of r
	var wg sync.WaitGroup
	slots := make(chan struct{}, max(1, s.Parallel))
	for i := range s.Seeds {
		slots <- struct{}{}
		mu.Lock()
		r.Enough = len(r.Found) >= cmp.Or(s.Enough, MaxFound)
		r.Stopped = r.Enough || s.Stop != nil && s.Stop()
		stopped := r.Stopped
		mu.Unlock()
		if stopped {
			break
		}
		wg.Go(func() {
			defer func() { <-slots }()
			schedule := draw(s.From+i, s.Least, s.Most)
			o := schedule.Run(Options{Stop: s.Stop})
			mu.Lock()
			defer mu.Unlock()
			r.add(s.From+i, schedule, o)
			if s.Tell != nil {
				s.Tell(r)
			}
		})
	}
	wg.Wait()
	slices.SortFunc(r.Found, func(a, b Found) int { return cmp.Compare(a.Seed, b.Seed) })
	return r
}

// Result is what one schedule alone has come to.
func (s *Schedule) Result(o *Outcome) *Result {
	r := &Result{}
	r.add(s.Found, s, o)
	return r
}

func (r *Result) add(seed uint64, s *Schedule, o *Outcome) {
	r.Seeds++
	if o.Idle() && o.Violation == nil {
		r.Idle++
	}
	if o.World != nil {
		r.Armed.Add(o.World.Armed)
	}
	if o.World != nil && o.Violation == nil {
		r.Burden.Add(o.World.Burden())
	}
	r.Faults += o.Faults
	r.AtStake += o.AtStake
	r.Messages += o.Messages
	r.Events += o.Events
	r.Digest += o.Digest
	r.Virtual += o.Virtual
	if o.Healed > r.Healed || o.Healed == r.Healed && seed < r.Slowest {
		r.Healed, r.Slowest = o.Healed, seed
	}
	if o.Violation != nil {
		r.Found = append(r.Found, Found{seed, s, o.Violation})
	}
}

// Explain writes what a search has found, with a smaller schedule that fails too, and returns the name of its file. Label
// begins the name.
func (f *Found) Explain(w io.Writer, label string, stop func() bool) (file string) {
	fmt.Fprintf(w, "seed %d breaks a promise: %v\n", f.Seed, f.Violation)
	small := Shrink(f.Schedule, f.Violation.Rule, stop)
	text := small.String()
	fmt.Fprintf(w, "the smallest schedule found that does, %d steps of %d:\n\n    %s\n\n", len(small.Steps), len(f.Schedule.Steps),
		strings.ReplaceAll(strings.TrimRight(text, "\n"), "\n", "\n    "))
	if small.Seed != f.Seed {
		fmt.Fprintf(w, "What was left out changes what chance does to the rest, so it has the chance of seed %d.\n", small.Seed)
	}
	a := NewAccount()
	if o := small.Run(Options{Account: a}); o.Violation != nil {
		fmt.Fprintf(w, "what happens in it:\n\n%s\n", a.Around(o.Violation))
	}
	file = filepath.Join(os.TempDir(), f.fileName(label, text))
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		fmt.Fprintf(w, "the schedule is in no file: %v\n", err)
		return ""
	}
	return file
}

// fileName is one that no other schedule has: a replay must not become another's.
func (f *Found) fileName(label, text string) string {
	if label != "" {
		label += "-"
	}
	h := fnv.New32a()
	h.Write([]byte(text))
	return fmt.Sprintf("hearsay-%sseed-%d-%s-%08x.txt", label, f.Seed, f.Violation.Rule, h.Sum32())
}
