package main

import (
	"cmp"
	"errors"
	"fmt"
	"log"
	"math/rand/v2"
	"os/exec"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// The fault search is kept short. It uses the schedules of the first searchSeeds seeds and the regression schedules, in a
// fixed random order. Each mutant runs against the first maxSchedules schedules that it can affect.
const (
	searchSeeds  = 300
	maxSchedules = 100
	regressions  = "lab/internal/sim/check/testdata/found/*.txt"
	runner       = "./lab/internal/sim/schedule"
)

// poolSize is how many mutants are active in one run. Larger pools fail more often through the interplay of their mutants.
const poolSize = 16

// trial runs the tests and the fault search against a sample of mutants.
type trial struct {
	work    string // the folder for generated sources and binaries
	overlay string
	sample  []*mutant

	mu       sync.Mutex // guards verdicts while probes run
	verdicts []verdict  // indexed by mutant number
}

func newTrial(work string, sample []*mutant) (*trial, error) {
	overlay, err := writeOverlay(work, sample)
	return &trial{work: work, overlay: overlay, sample: sample, verdicts: make([]verdict, len(sample))}, err
}

func (t *trial) run(folders []string) ([]verdict, error) {
	for _, folder := range folders {
		ids, err := t.survivorsIn("./" + folder)
		if err != nil {
			return nil, err
		}
		if len(ids) == 0 {
			continue
		}
		log.Printf("%d against the tests of %s", len(ids), folder)
		tests, err := t.tests(folder)
		if err != nil {
			return nil, err
		}
		if err := t.judge(ids, tests, len(tests), caughtByTest); err != nil {
			return nil, err
		}
	}

	ids, err := t.survivorsIn(runner)
	if err != nil {
		return nil, err
	}
	if len(ids) == 0 {
		return t.verdicts, nil
	}
	log.Printf("%d against the fault search", len(ids))
	schedules, err := t.schedules()
	if err != nil {
		return nil, err
	}
	return t.verdicts, t.judge(ids, schedules, maxSchedules, caughtBySearch)
}

// survivorsIn returns the numbers of the mutants that have not been caught yet, in a package and in all that it imports.
func (t *trial) survivorsIn(pkg string) (ids []int, err error) {
	listed, err := goCommand("list", "-deps", pkg)
	if err != nil {
		return nil, err
	}
	imports := strings.Fields(string(listed))
	for id, m := range t.sample {
		if slices.Contains(imports, module+m.source.folder()) && !t.verdicts[id].caught() {
			ids = append(ids, id)
		}
	}
	return ids, nil
}

// judge runs each mutant against the probes that reach it. It stops at the first probe that fails, or after limit probes.
func (t *trial) judge(ids []int, probes []*probe, limit int, onFailure verdict) error {
	reached := map[*probe][]int{}
	for _, id := range ids {
		reaching := slices.DeleteFunc(slices.Clone(probes), func(p *probe) bool { return !p.reached[id] })
		for _, p := range reaching[:min(limit, len(reaching))] {
			reached[p] = append(reached[p], id)
		}
	}
	return each(probes, func(p *probe) error {
		for _, pool := range t.pools(t.uncaught(reached[p])) {
			if err := t.judgePool(p, pool, onFailure); err != nil {
				return err
			}
		}
		return nil
	})
}

// pools divides mutants into pools. No pool has two of one file, because those are the most likely to hide each other.
func (t *trial) pools(ids []int) (pools [][]int) {
	for _, id := range ids {
		sameFile := func(other int) bool { return t.sample[other].source == t.sample[id].source }
		i := slices.IndexFunc(pools, func(pool []int) bool { return len(pool) < poolSize && !slices.ContainsFunc(pool, sameFile) })
		if i < 0 {
			pools = append(pools, []int{id})
		} else {
			pools[i] = append(pools[i], id)
		}
	}
	return pools
}

// judgePool runs a probe with several mutants at once, and halves the pool if that fails (group testing). Survivors must pass
// every probe, and so they share that cost. A mutant is caught only if it fails alone. One mutant may hide another, which can
// only lower the share.
func (t *trial) judgePool(p *probe, pool []int, onFailure verdict) error {
	result, err := p.try(pool)
	if err != nil {
		return fmt.Errorf("%s and %d more: %w", t.sample[pool[0]].name, len(pool)-1, err)
	}
	if result != passed && len(pool) > 1 {
		half := len(pool) / 2
		return errors.Join(t.judgePool(p, pool[:half], onFailure), t.judgePool(p, pool[half:], onFailure))
	}
	v := map[outcome]verdict{passed: survived, failed: onFailure, capped: caughtByCap}[result]
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, id := range pool {
		t.verdicts[id] = max(t.verdicts[id], v)
	}
	return nil
}

// uncaught removes the mutants that have been caught from ids.
func (t *trial) uncaught(ids []int) []int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.DeleteFunc(ids, func(id int) bool { return t.verdicts[id].caught() })
}

// tests returns a package's tests with their baselines, the quickest first.
func (t *trial) tests(folder string) ([]*probe, error) {
	if files, _ := filepath.Glob(folder + "/*_test.go"); len(files) == 0 {
		return nil, nil
	}
	binary := filepath.Join(t.work, path.Base(folder)+".test")
	if _, err := goCommand("test", "-c", "-vet=off", "-ldflags=-s -w", "-overlay", t.overlay, "-o", binary, "./"+folder); err != nil {
		return nil, err
	}
	names, err := exec.Command(binary, "-test.list", "^(Test|Fuzz|Example)").Output()
	if err != nil {
		return nil, fmt.Errorf("list the tests of %s: %w", folder, err)
	}
	var tests []*probe
	for _, name := range strings.Fields(string(names)) {
		command := []string{binary, "-test.short", "-test.failfast", "-test.run", "^" + name + "$"}
		tests = append(tests, &probe{name: name + " in " + folder, folder: folder, command: command})
	}
	if err := each(tests, (*probe).baseline); err != nil {
		return nil, err
	}
	slices.SortFunc(tests, func(a, b *probe) int { return cmp.Compare(a.cost, b.cost) })
	return tests, nil
}

// schedules returns the schedules of the fault search, with their baselines.
func (t *trial) schedules() ([]*probe, error) {
	binary := filepath.Join(t.work, "schedule")
	if _, err := goCommand("build", "-ldflags=-s -w", "-overlay", t.overlay, "-o", binary, runner); err != nil {
		return nil, err
	}
	names, _ := filepath.Glob(regressions)
	if len(names) == 0 {
		return nil, fmt.Errorf("no file matches %s: say in .ci/mutate where the regression schedules are", regressions)
	}
	for seed := 1; seed <= searchSeeds; seed++ {
		names = append(names, strconv.Itoa(seed))
	}
	var schedules []*probe
	for _, i := range rand.New(rand.NewPCG(1, 1)).Perm(len(names)) {
		schedules = append(schedules, &probe{name: "schedule " + names[i], command: []string{binary, names[i]}})
	}
	return schedules, each(schedules, (*probe).baseline)
}

// each calls do for the items in parallel, on all processors. After an error it starts no further call.
func each[T any](items []T, do func(T) error) error {
	var wg sync.WaitGroup
	slots := make(chan struct{}, runtime.GOMAXPROCS(0))
	failures := make(chan error, len(items))
	for _, item := range items {
		slots <- struct{}{}
		if len(failures) > 0 {
			break
		}
		wg.Go(func() {
			if err := do(item); err != nil {
				failures <- err
			}
			<-slots
		})
	}
	wg.Wait()
	close(failures)
	return <-failures
}
