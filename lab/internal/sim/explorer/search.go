package main

import (
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"hearsay/lab/internal/sim/check"
)

// stuckAfter is the time after which a schedule counts as a hang, and ends the program. Shrinking takes about half a minute.
const stuckAfter = 15 * time.Minute

// wideSchedule draws a mesh of two peers or more. Few meshes are large, because those are costly to simulate.
func wideSchedule(seed uint64) *check.Schedule {
	if seed%100 == 0 {
		return check.Make(seed, 13, 50)
	}
	return check.Make(seed, 2, 12)
}

// search runs schedules on all processors. Unlike `lab sim check`, it shrinks every failure, and no number of them ends it.
type search struct {
	keep string // the folder for the finds

	mu        sync.Mutex // guards the counts
	schedules int
	failed    int
}

// run tries the seeds from first on, for as long as wanted returns true.
func (s *search) run(first uint64, wanted func(seed uint64) bool) error {
	// The worlds are small and short-lived, so collecting them less often saves time.
	defer debug.SetGCPercent(debug.SetGCPercent(400))
	var taken atomic.Uint64
	var workers sync.WaitGroup
	errs := make([]error, runtime.GOMAXPROCS(0))
	for i := range errs {
		workers.Go(func() {
			for errs[i] == nil {
				seed := first + taken.Add(1) - 1
				if !wanted(seed) {
					return
				}
				errs[i] = s.try(seed)
			}
		})
	}
	workers.Wait()
	return errors.Join(errs...)
}

// try runs one schedule. It writes the schedule to a file first, because a stack overflow or an endless loop never returns.
func (s *search) try(seed uint64) error {
	schedule := wideSchedule(seed)
	running := filepath.Join(s.keep, fmt.Sprintf("unfinished-%d.txt", seed))
	if err := os.WriteFile(running, []byte(schedule.String()), 0o644); err != nil {
		return err
	}
	watchdog := time.AfterFunc(stuckAfter, func() { log.Fatalf("the schedule in %s hangs", running) })
	defer watchdog.Stop()

	violation := schedule.Run(check.Options{}).Violation
	s.count(violation != nil)
	if violation != nil {
		small := check.Shrink(schedule, violation.Rule, nil)
		file := filepath.Join(s.keep, fmt.Sprintf("%s-%d.txt", violation.Rule, seed))
		if err := os.WriteFile(file, []byte(small.String()), 0o644); err != nil {
			return err
		}
		log.Printf("FOUND with seed %d and %d peers: %v\n    go run ./lab sim check --replay %s", seed, schedule.Peers, violation, file)
	}
	return os.Remove(running)
}

func (s *search) count(failed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.schedules++
	if failed {
		s.failed++
	}
}

// rate says how often a schedule has failed. Call it after run.
func (s *search) rate() string {
	text := fmt.Sprintf("%d of %d schedules failed", s.failed, s.schedules)
	if s.failed > 0 {
		text += fmt.Sprintf(", or one in %d", s.schedules/s.failed)
	}
	return text
}
