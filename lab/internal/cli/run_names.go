package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"hearsay/internal/spelling"
	"hearsay/lab/internal/kit/wrap"
	"hearsay/lab/internal/lesson"
	"hearsay/lab/internal/scenario"
	"hearsay/lab/scenarios"
)

// maxSlips is the largest number of typos in a scenario name for which the lab still suggests the correct name.
const maxSlips = 2

// listWidth keeps a list of names within a terminal of 80 columns.
const listWidth = 76

// loadScenario reads a file or, if there is none of that name, a scenario that ships with the lab.
func loadScenario(name string, forNodes bool) (*scenario.Scenario, error) {
	sc, err := scenario.Load(name)
	if err == nil {
		return sc, nil
	}
	// Ignore a folder with this name, which is probably the --out folder of an earlier run, and look for a built-in
	// scenario.
	if info, statErr := os.Stat(name); !errors.Is(statErr, os.ErrNotExist) && (statErr != nil || !info.IsDir()) {
		return nil, err
	}
	if source, err := scenarios.Exercises.ReadFile("exercises/" + name + ".yaml"); err == nil {
		return scenario.Parse(name, source)
	}
	if !slices.Contains(lesson.ShippedNames(), name) {
		return nil, fmt.Errorf("%w; %s", err, otherNames(name, forNodes))
	}
	sc, err = lesson.Shipped(name)
	if err != nil {
		return nil, err
	}
	sc.File = name // the command that repeats the run uses this name
	return sc, nil
}

// otherNames suggests similar scenario names for an unknown name, or else lists all names.
func otherNames(name string, forNodes bool) string {
	known := exerciseNames()
	list := nameList("Exercises and challenges for --node:", known)
	if !forNodes {
		known = append(known, lesson.ShippedNames()...)
		list = nameList("Scenarios for peers:", lesson.ShippedNames()) + list
	}
	if meant := similarNames(strings.ToLower(name), known); len(meant) > 0 {
		return "did you mean " + strings.Join(meant, " or ") + "?"
	}
	return "name a file, or a scenario that ships with the lab" + list
}

// nameList returns a line break, a heading, and the names in indented lines.
func nameList(heading string, names []string) string {
	list := "\n" + heading
	for line := range strings.Lines(wrap.Lines(strings.Join(names, ", "), listWidth)) {
		list += "\n  " + strings.TrimSpace(line)
	}
	return list
}

func exerciseNames() (names []string) {
	files, _ := fs.Glob(scenarios.Exercises, "exercises/*.yaml") // the pattern is valid
	for _, file := range files {
		names = append(names, strings.TrimSuffix(path.Base(file), ".yaml"))
	}
	return names
}

// similarNames returns the names that have a part starting with word, or else the names that differ from word by the fewest
// typos.
func similarNames(word string, known []string) (meant []string) {
	least := maxSlips
	for _, name := range known {
		slips := spelling.Slips(word, name)
		if word != "" && strings.Contains("-"+name, "-"+word) {
			slips = 0
		}
		if slips < least {
			least = slips
			meant = nil
		}
		if slips == least {
			meant = append(meant, name)
		}
	}
	return meant
}
