// Package armed counts how often the rules of the fault search were armed.
//
// A schedule is one generated sequence of faults. A rule is armed in a schedule if a bug of the kind that it checks would
// have violated it there. Most rules have exemptions, and a rule that is nearly always exempt passes without proving
// anything.
package armed

import (
	"fmt"
	"maps"
	"slices"
)

// Count has the number of schedules that contained a rule's subject, such as a reader that resumes. It also has the number
// of those schedules in which the rule was armed.
type Count struct {
	Subject int `json:"subject"`
	Armed   int `json:"armed"`
}

// Percent is the share of the armed schedules, rounded down.
func (c Count) Percent() int { return 100 * c.Armed / max(c.Subject, 1) }

// Tally has the Count of each rule. The zero value is empty.
type Tally map[string]Count

// Note records that a schedule contains a rule's subject, and returns armed. The tally must belong to one schedule. The rule
// counts as armed if any call passes true.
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

// Rules returns the sorted names of the rules whose subject has occurred.
func (t Tally) Rules() []string { return slices.Sorted(maps.Keys(t)) }

// floors holds each rule's minimum armed percentage, for a search of 2,000 schedules with 6 to 12 peers. Each floor is five
// to fifteen points below the result for seeds 1 to 2,000, so that other seeds pass too.
var floors = map[string]int{
	// Peers.
	"direct": 55, "endless": 90, "forgotten": 90, "lost": 90, "loud": 90, "newcomer": 90, "rmr": 90, "thin": 15,
	"uncounted": 75, "unkept": 80, "unsettled": 55, "whole": 90,
	// Senders and readers.
	"alarm": 45, "hidden": 90, "invented": 60, "silent": 90, "twice": 75, "unsent": 20,
	"copies": 65, "doubled": 60, "redelivery": 85,
	// Disks, values and presence.
	"paged": 90, "indexed": 40, "durable": 75, "unsaved": 75, "disagree": 90, "overruled": 75, "partial": 60, "restless": 60, "presence": 90,
	// Consumer groups, which few schedules have. "attempts" and "hung" have too few for a floor.
	"disorder": 55, "redone": 15, "repeated": 35, "undone": 85,
	// Scarcity. Few schedules have it, so these are four standard deviations lower. "hasty" and "impatient" have too few for a floor.
	"behind": 80, "short": 20, "stranded": 50, "unended": 90, "waste": 5,
}

// BelowFloor returns a message for each rule that was armed too rarely, or whose subject never occurred.
func (t Tally) BelowFloor() (list []string) {
	for _, rule := range slices.Sorted(maps.Keys(floors)) {
		if c := t[rule]; c.Percent() < floors[rule] {
			list = append(list, fmt.Sprintf("%s was armed in %d of %d schedules, and its floor is %d %%", rule, c.Armed, c.Subject, floors[rule]))
		}
	}
	return list
}
