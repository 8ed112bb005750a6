package budget

import (
	"fmt"
	"math"
	"slices"
	"strings"
)

// Table holds the figures of one search. A budget file has a table for each kind of search, in the
// form in which the search prints it.
type Table struct {
	Search      string // It is "ordinary" or "wide".
	From, Seeds uint64
	Peers       string // The range of the number of peers, such as "2..8".
	Figures     Figures
}

const (
	headingFormat = "what users put up with in %d %s schedules from seed %d with %s peers:"
	rowFormat     = "    %-16s %10d in %5d schedules\n"

	// maxDeviations is by how many standard deviations the share of affected schedules may exceed
	// the budget's, if the seeds differ. Chance does that to one row in 700.
	maxDeviations = 3
)

func (t Table) String() string {
	var text strings.Builder
	fmt.Fprintf(&text, headingFormat+"\n", t.Seeds, t.Search, t.From, t.Peers)
	for _, name := range names {
		fmt.Fprintf(&text, rowFormat, name, t.Figures[name].Total, t.Figures[name].Schedules)
	}
	return text.String()
}

// Find returns the table for a kind of search and a range of peers from the text of a budget file.
func Find(file, search, peers string) (Table, error) {
	tables, err := parse(file)
	if err != nil {
		return Table{}, err
	}
	i := slices.IndexFunc(tables, func(t Table) bool { return t.Search == search && t.Peers == peers })
	if i < 0 {
		return Table{}, fmt.Errorf("it has no table for %s schedules with %s peers: add the one that this search prints", search, peers)
	}
	for _, name := range names {
		if _, has := tables[i].Figures[name]; !has {
			return Table{}, fmt.Errorf("its table for %s schedules lacks the row %s: replace it by the one that this search prints", search, name)
		}
	}
	return tables[i], nil
}

func parse(file string) (tables []Table, _ error) {
	for i, line := range strings.Split(file, "\n") {
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		t := Table{Figures: Figures{}}
		_, err := fmt.Sscanf(line, headingFormat, &t.Seeds, &t.Search, &t.From, &t.Peers)
		if err == nil && t.Seeds > 0 {
			tables = append(tables, t)
			continue
		}
		var name string
		var figure Figure
		_, err = fmt.Sscanf(line, "%s %d in %d schedules", &name, &figure.Total, &figure.Schedules)
		if err != nil || len(tables) == 0 || !slices.Contains(names[:], name) {
			return nil, fmt.Errorf("line %d is neither a heading nor a row of a table that a search prints: %q", i+1, line)
		}
		tables[len(tables)-1].Figures[name] = figure
	}
	return tables, nil
}

// Excess returns a message for each row of t that is over the budget.
//
// With the budget's own seeds, neither figure of a row may grow by over a tenth. With other seeds
// the totals say little, because a single schedule can have thousands of duplicates. Then only the
// share of the affected schedules counts, and it must also have grown by more than chance explains.
func (t Table) Excess(budget Table) (list []string) {
	sameSeeds := t.From == budget.From && t.Seeds == budget.Seeds
	for _, name := range names {
		got := t.Figures[name]
		allowed := budget.Figures[name]
		switch {
		case sameSeeds && (hasGrown(got.Total, allowed.Total) || hasGrown(got.Schedules, allowed.Schedules)):
			list = append(list, fmt.Sprintf("%s is %d in %d schedules, which is over a tenth more than the budget of %d in %d",
				name, got.Total, got.Schedules, allowed.Total, allowed.Schedules))
		case !sameSeeds && hasGrownBeyondChance(got.Schedules, int64(t.Seeds), allowed.Schedules, int64(budget.Seeds)):
			list = append(list, fmt.Sprintf("users met %s in %d of %d schedules, and the budget is %d of %d",
				name, got.Schedules, t.Seeds, allowed.Schedules, budget.Seeds))
		}
	}
	return list
}

func hasGrown(got, allowed int64) bool { return 10*got > 11*allowed }

// hasGrownBeyondChance compares two shares with the two-proportion z-test.
func hasGrownBeyondChance(got, of, allowed, allowedOf int64) bool {
	pooled := float64(got+allowed) / float64(of+allowedOf)
	deviation := math.Sqrt(pooled * (1 - pooled) * (1/float64(of) + 1/float64(allowedOf)))
	growth := float64(got)/float64(of) - float64(allowed)/float64(allowedOf)
	return hasGrown(got*allowedOf, allowed*of) && growth > maxDeviations*deviation
}
