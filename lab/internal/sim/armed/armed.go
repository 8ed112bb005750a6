// Package armed measures the coverage of the simulator's randomized fault testing: how often each checked rule could
// really have failed.
//
// A schedule is one generated sequence of faults. A rule is armed in a schedule if a bug of the kind that it checks
// would have violated it there. Most rules have exemptions, and a rule that is nearly always exempt passes without
// proving anything.
package armed

import (
	"fmt"
	"maps"
	"slices"
)

// Count holds the coverage of one checker rule. Subject is the number of simulations that contained what the rule is
// about, such as a reader that resumes. Armed is the number of those in which no exemption applied, so the rule could
// have failed.
type Count struct {
	Subject int `json:"subject"`
	Armed   int `json:"armed"`
}

// Percent returns Armed as a percentage of Subject, rounded down.
func (c Count) Percent() int { return 100 * c.Armed / max(c.Subject, 1) }

// Tally has the Count of each rule. The zero value is empty.
type Tally map[string]Count

// Note records that the current simulation contains what the rule is about. armed says whether the rule could fail at
// this point, and Note returns it unchanged. A simulation counts as armed if any call passes true. Use a separate Tally
// for each simulation.
func (t *Tally) Note(rule string, armed bool) bool {
	c := Count{Subject: 1, Armed: (*t)[rule].Armed}
	if armed {
		c.Armed = 1
	}
	t.set(rule, c)
	return armed
}

// Add adds the tally of further schedules.
func (t *Tally) Add(other Tally) {
	for rule, c := range other {
		sum := (*t)[rule]
		t.set(rule, Count{Subject: sum.Subject + c.Subject, Armed: sum.Armed + c.Armed})
	}
}

func (t *Tally) set(rule string, c Count) {
	if *t == nil {
		*t = Tally{}
	}
	(*t)[rule] = c
}

// Rules returns the sorted names of the rules for which Note was called.
func (t Tally) Rules() []string { return slices.Sorted(maps.Keys(t)) }

// floors holds the minimum coverage of each checker rule: the percentage of relevant simulations in which the rule must
// have been able to fail. The numbers are for 2,000 simulations with 6 to 12 peers. Each is five to fifteen points
// below the result for seeds 1 to 2,000, so that other seeds pass too.
var floors = map[string]int{
	// Rules about the peers and their links.
	"direct": 55, "endless": 90, "forgotten": 90, "lost": 90, "loud": 90, "newcomer": 90, "rmr": 90, "thin": 15,
	"uncounted": 75, "unkept": 80, "unsettled": 55, "whole": 90,
	// Rules about senders and readers.
	"alarm": 40, "hidden": 90, "invented": 60, "silent": 90, "twice": 75, "unsent": 20,
	"copies": 65, "doubled": 60, "redelivery": 85,
	// Rules about disks, kept values and presence.
	"paged": 90, "indexed": 40, "durable": 75, "unsaved": 75, "disagree": 90, "overruled": 75, "partial": 60, "restless": 60, "presence": 90,
	// Rules about consumer groups. Few simulations have a group. The rules "attempts" and "hung" apply too rarely to
	// have a minimum.
	"disorder": 55, "redone": 15, "repeated": 35, "undone": 85,
	// Rules about scarce memory, disk or bandwidth. Few simulations have that, so these minimums are four standard
	// deviations below the measured values. The rules "hasty" and "impatient" apply too rarely to have a minimum.
	"behind": 80, "short": 20, "stranded": 50, "unended": 90, "waste": 5,
}

// BelowFloor returns a message for each rule whose coverage is below its minimum in floors, including rules that never
// applied.
func (t Tally) BelowFloor() (list []string) {
	for _, rule := range slices.Sorted(maps.Keys(floors)) {
		if c := t[rule]; c.Percent() < floors[rule] {
			list = append(list, fmt.Sprintf("%s was armed (could have caught a fault) in only %d of %d schedules, which is below its minimum of %d %%", rule, c.Armed, c.Subject, floors[rule]))
		}
	}
	return list
}
