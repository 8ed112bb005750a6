// Package lineage distinguishes a data folder from copies of it (clones). The package is pure.
//
// A clone has the same site name as the original, so a remote broker would confuse their bridges. To prevent that, each run
// of a bridge appends a random name to a list in its data folder. From the first run after the copy, the two lists differ.
//
// A lineage is stored, and is sent to far ends, so its format must never change:
//
//	FOLDER FIRST RUN[,RUN…]
package lineage

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

const (
	// MaxRuns limits the runs that a lineage lists. Older runs are dropped. So a clone goes unnoticed if the original
	// restarts MaxRuns times between the clone's last run and the original's next connection.
	MaxRuns = 32
	// RunLen is the length of a run's name, which has capital letters and digits. With 5 random bits in each
	// character, two runs practically never share a name.
	RunLen = 8
)

// Lineage lists the latest runs of a bridge on one data folder. The zero value describes a folder without runs.
type Lineage struct {
	Folder string   // The name of the folder's first run. Clones share it.
	First  uint64   // The number of Runs[0]. The folder's first run has the number 0.
	Runs   []string // Their names, the oldest first.
}

// Parse reads what String has written, and reports whether the text is a lineage.
func Parse(text string) (Lineage, bool) {
	fields := strings.Split(text, " ")
	if len(fields) != 3 {
		return Lineage{}, false
	}
	first, err := strconv.ParseUint(fields[1], 10, 48)
	runs := strings.Split(fields[2], ",")
	if err != nil || len(runs) > MaxRuns || isBadName(fields[0]) || slices.ContainsFunc(runs, isBadName) {
		return Lineage{}, false
	}
	return Lineage{Folder: fields[0], First: first, Runs: runs}, true
}

func isBadName(name string) bool {
	return len(name) != RunLen || strings.ContainsFunc(name, func(r rune) bool { return (r < 'A' || r > 'Z') && (r < '0' || r > '9') })
}

func (l Lineage) String() string {
	return l.Folder + " " + strconv.FormatUint(l.First, 10) + " " + strings.Join(l.Runs, ",")
}

// With returns the lineage with one more run.
func (l Lineage) With(run string) Lineage {
	l.Folder = cmp.Or(l.Folder, run)
	l.Runs = append(slices.Clip(l.Runs), run)
	if len(l.Runs) > MaxRuns {
		l.Runs = l.Runs[1:]
		l.First++
	}
	return l
}

// next is the number that the next run gets.
func (l Lineage) next() uint64 { return l.First + uint64(len(l.Runs)) }

// Last is the name of the latest run. The lineage must have one.
func (l Lineage) Last() string { return l.Runs[len(l.Runs)-1] }

// Includes reports whether the last run of other is one of the runs of l, or is too old to check. Both lineages must be of
// the same folder.
func (l Lineage) Includes(other Lineage) bool {
	for number := max(l.First, other.First); number < min(l.next(), other.next()); number++ {
		if l.Runs[number-l.First] != other.Runs[number-other.First] {
			return false
		}
	}
	return other.next() <= l.next()
}

// Verdict says whether a run has belonged to this site.
type Verdict int

const (
	// Undecided means that the run may be one of a peer whose record has not arrived, as during a partition.
	Undecided Verdict = iota
	// Own means that a peer of this site has had the run.
	Own
	// Clone means that a copy of a folder has had the run, outside this site.
	Clone
)

// Judge decides whether the last run of the lineage run belongs to this site or to a clone. own is this peer's lineage, and
// may be zero. recorded has the lineages that the site's peers have recorded for the same folder. There are several if the
// site contains several clones.
func Judge(run, own Lineage, recorded []Lineage) Verdict {
	known := recorded
	if own.Folder == run.Folder {
		known = append(slices.Clip(known), own)
	}
	// Only the record of another peer can be out of date.
	mayBeBehind := func(l Lineage) bool { return run.Includes(l) && l.String() != own.String() }
	switch {
	case slices.ContainsFunc(known, func(l Lineage) bool { return l.Includes(run) }):
		return Own
	case len(known) == 0 || slices.ContainsFunc(known, mayBeBehind):
		return Undecided
	}
	return Clone
}
