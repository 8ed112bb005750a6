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
	// MaxRuns limits the runs that a lineage lists. Older runs are dropped, and can no longer be compared.
	// So a clone goes unnoticed if the original restarts MaxRuns times after the clone's last run without connecting.
	MaxRuns = 32
	// RunLen is the length of a run's name, which has capital letters and digits. With 5 random bits in each
	// character, two runs practically never share a name.
	RunLen = 8
)

// Lineage lists the latest runs of a bridge on one data folder. Each start of the bridge is a run, and gets a random name.
// So a copy of the folder (a clone) soon has a different list. The zero value describes a folder without runs.
type Lineage struct {
	Folder string   // The name of the folder's first run. Clones share it.
	First  uint64   // The number of Runs[0]. The folder's first run has the number 0.
	Runs   []string // The names of the runs, oldest first.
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

// Includes reports whether l continues other, that is, whether the last run of other is one of the runs of l.
// It also returns true if that run is so old that l no longer lists it. Both lineages must have the same Folder.
func (l Lineage) Includes(other Lineage) bool {
	for number := max(l.First, other.First); number < min(l.next(), other.next()); number++ {
		if l.Runs[number-l.First] != other.Runs[number-other.First] {
			return false
		}
	}
	return other.next() <= l.next()
}

// Verdict says whether a run of a bridge took place at this site, or on a copy of one of its data folders.
type Verdict int

const (
	// Undecided means that the run may belong to a peer of this site whose latest lineage has not arrived yet.
	// That can happen during a network partition.
	Undecided Verdict = iota
	// Own means that the run took place on a peer of this site.
	Own
	// Clone means that the run took place outside this site, on a copy of one of its data folders.
	Clone
)

// Judge decides whether the bridge with the lineage run belongs to this site, or uses a copy of one of its data folders.
// own is this peer's lineage, and may be zero. recorded has the lineages that this site's peers have published for run.Folder.
// There are several of those if peers of this site were themselves set up from copies of one folder.
func Judge(run, own Lineage, recorded []Lineage) Verdict {
	known := recorded
	if own.Folder == run.Folder {
		known = append(slices.Clip(known), own)
	}
	// If run extends a known lineage, that lineage's peer may just have restarted since.
	// That cannot apply to own, which is always current.
	mayBeBehind := func(l Lineage) bool { return run.Includes(l) && l.String() != own.String() }
	switch {
	case slices.ContainsFunc(known, func(l Lineage) bool { return l.Includes(run) }):
		return Own
	case len(known) == 0 || slices.ContainsFunc(known, mayBeBehind):
		return Undecided
	}
	return Clone
}
