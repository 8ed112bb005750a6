// Mutate measures the quality of the tests by mutation testing. It draws a seeded sample of small changes (mutants) to the
// pure packages. For each mutant, it runs the short tests of the changed package and of the pure packages that import
// it, and then a short fault search. A mutant that passes all of them survives. Run it with .ci/mutants.
//
// Gremlins (github.com/go-gremlins/gremlins) is not used, because it cannot sample, runs no second check, has no memory limit,
// and compiles each mutant separately. This program compiles the whole sample once, with each change behind a switch (mutant
// schemata).
package main

import (
	"flag"
	"fmt"
	"log"
	"os"
	"strings"
)

func main() {
	log.SetFlags(0)
	log.SetPrefix("mutants: ")
	seed := flag.Uint64("seed", 1, "the seed of the sample")
	count := flag.Int("count", 200, "the size of the sample")
	only := flag.String("only", "", "draw only from these folders, files or mutants, separated by spaces")
	except := flag.String("except", "", "do not draw from these folders, files or mutants")
	floor := flag.Int("floor", 0, "fail if less than this percentage is caught")
	flag.Parse()
	if err := measure(*seed, *count, strings.Fields(*only), strings.Fields(*except), *floor); err != nil {
		log.Fatal(err)
	}
}

func measure(seed uint64, count int, only, except []string, floor int) error {
	if count < 1 {
		return fmt.Errorf("a sample of %d measures nothing: set COUNT to 1 or more", count)
	}
	folders, err := coreFolders()
	if err != nil {
		return err
	}
	all, err := findMutants(folders)
	if err != nil {
		return err
	}
	sample, err := draw(all, seed, count, only, except)
	if err != nil {
		return err
	}
	log.Printf("SEED=%d draws %d of %d mutants", seed, len(sample), len(all))

	work, err := os.MkdirTemp("", "hearsay-mutants-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(work) }()
	trial, err := newTrial(work, sample)
	if err != nil {
		return err
	}
	verdicts, err := trial.run(folders)
	if err != nil {
		return err
	}
	total := report(os.Stdout, sample, verdicts)
	if total.percent() < floor {
		return fmt.Errorf("%d %% are caught, which is below the floor of %d %%: add tests that catch the survivors", total.percent(), floor)
	}
	return nil
}
