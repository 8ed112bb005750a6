// Command rivals shows what a partition does to messages, in hearsay and in what else people use: six machines are cut in
// two halves while all of them talk, and joined again. It also compares how fast they are. It prints two tables, and draws a
// picture.
//
//	cd lab/rivals && go run .                    all systems, every cut, and speed: 20 minutes
//	cd lab/rivals && go run . nats               one system, and every cut but the longest: 3 minutes
//	cd lab/rivals && go run . nats serf 60s speed
//
// It needs Docker, Go, a C compiler, and Debian's libzmq3-dev, cyclonedds-dev and cyclonedds-tools. Each system has a folder
// here; why it is configured as it is stands at the beginning of its program. It is a module of its own, so that nobody
// else's build carries these systems.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"sync"
	"time"

	"hearsay/lab/fleet/docker"
	"hearsay/lab/plots"
)

func main() {
	docker.Main()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	c, err := choose(os.Args[1:])
	if err == nil {
		err = c.compare(ctx)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "rivals:", err)
		os.Exit(1)
	}
}

// choice is what is compared.
type choice struct {
	systems []system
	cuts    []cut
	speed   bool
}

// choose returns what is named, or all. If only systems are, the longest cut and speed are left out.
func choose(names []string) (c choice, err error) {
	for _, name := range names {
		s := slices.IndexFunc(systems, func(s system) bool { return s.name == name })
		k := slices.IndexFunc(cuts, func(c cut) bool { return c.name == name })
		switch {
		case s >= 0:
			c.systems = append(c.systems, systems[s])
		case k >= 0:
			c.cuts = append(c.cuts, cuts[k])
		case name == "speed":
			c.speed = true
		default:
			return c, fmt.Errorf("there is no system, no cut and no table %q", name)
		}
	}
	switch {
	case len(names) == 0:
		c.cuts, c.speed = cuts, true
	case len(c.cuts) == 0 && !c.speed:
		c.cuts = slices.DeleteFunc(slices.Clone(cuts), func(c cut) bool { return c.name == longest })
	}
	if len(c.systems) == 0 {
		c.systems = systems
	}
	return c, nil
}

const (
	// atOnce is how many runs go on at the same time, which is 48 containers.
	atOnce = 8
	// apart is how long after one run the next one begins. To start containers keeps a machine busy: all have started before
	// the first cut of a minute ends, and then their times are measured.
	apart = 5 * time.Second
)

func (c choice) compare(ctx context.Context) error {
	begun := time.Now()
	var images images
	defer images.remove()
	if err := images.addHelper(ctx); err != nil {
		return err
	}
	all := c.systems
	if c.speed {
		all = append([]system{tree}, all...)
	}
	for _, s := range all {
		if err := images.add(ctx, s); err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
	}
	say := func(format string, args ...any) {
		fmt.Fprintf(os.Stderr, "%5.0f s  %s\n", time.Since(begun).Seconds(), fmt.Sprintf(format, args...))
	}
	rows := make([][]outcome, len(c.systems))
	var runs []func()
	for i := range rows {
		rows[i] = make([]outcome, len(c.cuts))
	}
	for k, cut := range c.cuts {
		for i, s := range c.systems {
			if cut.short && !s.expires {
				continue
			}
			runs = append(runs, func() {
				rows[i][k] = cut.run(ctx, s)
				say("%s, %s: %v", s.name, cut.name, rows[i][k])
			})
		}
	}
	for some := range slices.Chunk(runs, atOnce) {
		var all sync.WaitGroup
		for _, run := range some {
			all.Go(run)
			time.Sleep(apart)
		}
		all.Wait()
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
	}
	if len(runs) > 0 {
		c.writeCuts(ctx, os.Stdout, rows)
	}
	if len(os.Args) == 1 { // the picture is of all systems, and of the cut of a minute
		if _, err := plots.Write("../../docs/pictures", c.picture(rows)); err != nil {
			return err
		}
	}
	if c.speed {
		c.writeSpeed(ctx, os.Stdout, say)
	}
	fmt.Printf("\nMeasured on %s in %s by `%s`.\n", time.Now().Format(time.DateOnly), time.Since(begun).Round(time.Second),
		strings.Join(append([]string{"go run ."}, os.Args[1:]...), " "))
	return nil
}
