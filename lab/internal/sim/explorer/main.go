// Explorer looks for unknown faults. It divides its time evenly among the wide fault search, the fuzz targets, and the
// lab's sequences of Docker commands. Run it with .ci/explore.
package main

import (
	"errors"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"regexp"
	"strconv"
	"time"
)

// freshSeeds is the range from which the first seed is drawn. Higher seeds prefer particular kinds of fault.
const freshSeeds = 100_000_000_000

func main() {
	log.SetFlags(0)
	log.SetPrefix("explore: ")
	total := flag.String("for", "30m", "how long to explore, not counting compilation")
	seed := flag.String("seed", "0", "the first seed of the search; 0 draws one")
	only := flag.String("only", "", "a regular expression for the parts to run: search, docker, and FOLDER/FuzzNAME")
	keep := flag.String("keep", "", "the folder for the finds")
	flag.Parse()
	duration, err := time.ParseDuration(*total)
	if err != nil {
		log.Fatalf("FOR is %q: give a time with its unit, such as 10s or 30m", *total)
	}
	first, err := strconv.ParseUint(*seed, 10, 64)
	if err != nil {
		log.Fatalf("SEED is %q: give a positive whole number, or leave it unset", *seed)
	}
	if first == 0 {
		first = 1 + rand.Uint64N(freshSeeds)
	}
	if err := explore(duration, first, *only, *keep); err != nil {
		log.Fatal(err)
	}
}

func explore(total time.Duration, seed uint64, only, keep string) error {
	if total <= 0 {
		return errors.New("there is no time to explore: set FOR to a time such as 30m")
	}
	chosen, err := regexp.Compile(only)
	if err != nil {
		return fmt.Errorf("ONLY must be a regular expression: %w", err)
	}
	targets, err := findTargets(chosen)
	if err != nil {
		return err
	}
	searches := chosen.MatchString("search")
	usesDocker := chosen.MatchString("docker")
	parts := 0
	for _, runs := range []bool{searches, len(targets) > 0, usesDocker} {
		if runs {
			parts++
		}
	}
	if parts == 0 {
		return fmt.Errorf("ONLY=%s matches nothing: try search, docker, Fuzz, or a package's folder", only)
	}
	if err := os.MkdirAll(keep, 0o755); err != nil {
		return err
	}
	share := total / time.Duration(parts)

	s := &search{keep: keep}
	f := &fuzzer{keep: keep}
	var searchErr, fuzzErr, labErr error
	labFailed := 0
	if searches {
		log.Printf("the wide search runs for %v from SEED=%d. A schedule that crashes it stays in %s", share, seed, keep)
		end := time.Now().Add(share)
		searchErr = s.run(seed, func(uint64) bool { return time.Now().Before(end) })
	}
	if len(targets) > 0 {
		fuzzErr = f.run(targets, share)
	}
	if usesDocker {
		labFailed, labErr = exploreLab(seed, share, keep)
	}
	if searches {
		log.Print(s.rate())
	}
	if len(targets) > 0 {
		log.Printf("%d of %d fuzz targets failed, in %d inputs", f.failed, f.targets, f.inputs)
	}
	var found error
	if s.failed+f.failed+labFailed > 0 {
		found = fmt.Errorf("the finds are in %s", keep)
	}
	return errors.Join(searchErr, fuzzErr, labErr, found)
}
