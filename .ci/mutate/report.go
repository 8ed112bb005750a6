package main

import (
	"fmt"
	"io"
	"maps"
	"slices"
)

type verdict int

const (
	unreached verdict = iota // the mutant survives because it makes no difference to any test or schedule
	survived
	caughtByTest
	caughtBySearch
	caughtByCap
	verdictCount
)

func (v verdict) caught() bool { return v >= caughtByTest }

// tally counts mutants by their verdict.
type tally [verdictCount]int

func (t tally) caught() int { return t[caughtByTest] + t[caughtBySearch] + t[caughtByCap] }

func (t tally) total() int { return t.caught() + t[survived] + t[unreached] }

func (t tally) percent() int { return 100 * t.caught() / t.total() }

// report prints the surviving mutants, and a table with a row for each package. It returns the table's totals.
func report(w io.Writer, sample []*mutant, verdicts []verdict) tally {
	var sum tally
	var text []byte
	byFolder := map[string]tally{}
	for id, m := range sample {
		v := verdicts[id]
		t := byFolder[m.source.folder()]
		t[v]++
		byFolder[m.source.folder()] = t
		sum[v]++
		switch v {
		case survived:
			text = fmt.Appendf(text, "survived   %s  %s\n", m.name, m.change)
		case unreached:
			text = fmt.Appendf(text, "unreached  %s  %s\n", m.name, m.change)
		}
	}
	if sum.caught() < sum.total() {
		text = append(text, "To run some of these again: make mutants ONLY='FILE:LINE:COLUMN:OPERATOR ...'\n"...)
	}
	const columns = "%-30s %7v %7v %7v %7v %9v %9v %7v\n"
	row := func(name string, t tally) {
		text = fmt.Appendf(text, columns, name, t.total(), t[caughtByTest], t[caughtBySearch], t[caughtByCap], t[survived], t[unreached],
			fmt.Sprint(t.percent(), " %"))
	}
	text = fmt.Appendf(text, "\n"+columns, "", "mutants", "tests", "search", "cap", "survived", "unreached", "caught")
	for _, folder := range slices.Sorted(maps.Keys(byFolder)) {
		row(folder, byFolder[folder])
	}
	row("all", sum)
	_, _ = w.Write(text)
	return sum
}
