package labtest

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/lab/internal/fleet"
)

const (
	// maxOutages bounds the faults that a timeline remembers. The oldest is dropped.
	maxOutages = 1000
	// maxPrinted bounds the faults that a failed test prints. The newest are printed.
	maxPrinted = 20
)

// outage is a fault from its start to its repair.
type outage struct {
	kind     fleet.FaultKind
	title    string
	began    time.Time
	ended    time.Time // It is zero until the fault is repaired.
	repair   string    // What ended the fault, such as "heal".
	affected []int     // The numbers of those that the fault still affects.
}

// timeline pairs the faults among a fleet's events with their repairs.
type timeline struct {
	began   time.Time
	outages []*outage
	dropped int
}

// add takes the next event, and returns the faults that it repairs.
func (l *timeline) add(e *fleet.Event) (repaired []*outage) {
	switch e.Kind {
	case fleet.Faulted:
		return l.addFault(e.At, e.Fault)
	case fleet.Started:
		return l.repair(e.At, "restart", []int{e.Peer}, fleet.Kill, fleet.Stop)
	case fleet.Resumed:
		return l.repair(e.At, "resume", []int{e.Peer}, fleet.Pause)
	case fleet.Ended:
		if !l.isDown(e.Peer) {
			title := fmt.Sprintf("%s %d, not by the lab", e.Reason, e.Peer)
			l.open(&outage{kind: fleet.Stop, title: title, began: e.At, affected: []int{e.Peer}})
		}
		return l.repair(e.At, e.Reason, []int{e.Peer}, fleet.Pause)
	}
	return nil
}

func (l *timeline) addFault(at time.Time, f *fleet.Fault) (repaired []*outage) {
	switch f.Kind {
	case fleet.Start, fleet.Resume:
		return nil // The events of each container follow, once it runs.
	case fleet.Heal:
		return l.repair(at, f.String(), nil, fleet.Partition, fleet.Isolate, fleet.Delay, fleet.Loss)
	case fleet.Partition, fleet.Delay, fleet.Loss:
		repaired = l.repair(at, f.String(), f.Peers, f.Kind) // These replace earlier ones.
		if f.Kind != fleet.Partition && f.Share == 0 && f.By == (Spread{}) {
			return repaired
		}
	}
	l.open(&outage{kind: f.Kind, title: f.String(), began: at, affected: slices.Clone(f.Peers)})
	return repaired
}

// withRealSides returns a copy of a partition whose first group also names those that are in no group.
func withRealSides(partition *fleet.Fault, all []Peer) *fleet.Fault {
	named := slices.Concat(partition.Groups...)
	first := slices.Clone(partition.Groups[0])
	for _, p := range all {
		if !slices.Contains(named, p.Number) {
			first = append(first, p.Number)
		}
	}
	slices.Sort(first)
	complete := *partition
	complete.Groups = slices.Concat([][]int{first}, partition.Groups[1:])
	return &complete
}

func (l *timeline) open(o *outage) {
	l.outages = append(l.outages, o)
	if len(l.outages) > maxOutages {
		l.outages = l.outages[1:]
		l.dropped++
	}
}

// isDown reports whether a kill or a stop explains that this number does not run.
func (l *timeline) isDown(number int) bool {
	return slices.ContainsFunc(l.outages, func(o *outage) bool {
		return (o.kind == fleet.Kill || o.kind == fleet.Stop) && slices.Contains(o.affected, number)
	})
}

// repair ends the faults of these kinds for some numbers, or for all if numbers is nil. It returns
// the faults that then affect none.
func (l *timeline) repair(at time.Time, how string, numbers []int, kinds ...fleet.FaultKind) (repaired []*outage) {
	for _, o := range l.outages {
		if !o.ended.IsZero() || !slices.Contains(kinds, o.kind) {
			continue
		}
		o.affected = slices.DeleteFunc(o.affected, func(n int) bool { return numbers == nil || slices.Contains(numbers, n) })
		if len(o.affected) == 0 {
			o.ended = at
			o.repair = how
			repaired = append(repaired, o)
		}
	}
	return repaired
}

// text has a line for each of the newest faults. Its times count from the start of the mesh.
func (l *timeline) text(now time.Time) string {
	seconds := func(at time.Time) float64 { return at.Sub(l.began).Seconds() }
	shown := l.outages[max(0, len(l.outages)-maxPrinted):]
	var text strings.Builder
	text.WriteString("Timeline:\n")
	if omitted := l.dropped + len(l.outages) - len(shown); omitted > 0 {
		fmt.Fprintf(&text, "  (earlier faults: %d)\n", omitted)
	}
	for _, o := range shown {
		end := "not repaired"
		if !o.ended.IsZero() {
			end = fmt.Sprintf("until %.1fs (%s)", seconds(o.ended), o.repair)
		}
		fmt.Fprintf(&text, "%7.1fs  %-18s %s\n", seconds(o.began), o.title, end)
	}
	fmt.Fprintf(&text, "%7.1fs  end of the test\n", seconds(now))
	return text.String()
}
