// Package budget counts what the users of a simulated site put up with although no promise was
// broken, and holds those figures to a budget.
//
// The rules of the fault search accept old messages, duplicates, false alarms and delays wherever a
// peer can be in doubt. Without a budget, a change could make them ten times as common unnoticed.
package budget

import "time"

// Row is one kind of thing that users put up with. lab/internal/sim/check/README.md defines each.
type Row int

const (
	OldUnmarked    Row = iota // A message from before a reader's or group's first start arrived.
	OldLate                   // Such a message arrived, and was marked late.
	Duplicates                // A reader got a message again.
	RepeatedJobs              // A group got a job again.
	SkippedValues             // A reader of values did not get a write between two that it got.
	BackwardValues            // A program got an older value than it had got before.
	FalseAlarms               // A reader or group was warned of a loss, and lacks nothing.

	// The remaining rows are durations.
	ValueWait
	JobWait
	MessageWait

	rows
)

var names = [rows]string{
	"old-unmarked", "old-late", "duplicates", "repeated-jobs", "skipped-values", "backward-values",
	"false-alarms", "value-wait-ms", "job-wait-ms", "message-wait-ms",
}

func (r Row) String() string { return names[r] }

const (
	// oldFrom is how long before a first start a message must be sent to count as old. A younger
	// one may still have been in flight.
	oldFrom = time.Second

	// longWait is the sum of waits from which a schedule counts as one in which users waited.
	// Nearly every schedule has some milliseconds.
	longWait = 5 * time.Second
)

// Counts holds what users have met in one schedule. The waits are in nanoseconds.
type Counts [rows]int64

// NoteAge records the first delivery of a message that was sent the given time before its reader
// first started. That time is negative for a message that was sent afterward.
func (c *Counts) NoteAge(beforeStart time.Duration, late bool) {
	switch {
	case beforeStart <= oldFrom:
	case late:
		c[OldLate]++
	default:
		c[OldUnmarked]++
	}
}

// Waits holds until when one program's wait for each source, such as a publisher, has been counted.
// The zero value is ready for use.
type Waits[Source comparable] struct{ countedUntil map[Source]time.Duration }

// End records that something has arrived now, which was due at the given time. It returns the
// nanoseconds of that wait that are not counted yet. So a backlog of 1,000 messages that arrives
// after 3 s counts as 3 s, and not as 3,000 s.
func (w *Waits[Source]) End(source Source, due, now time.Duration) int64 {
	if w.countedUntil == nil {
		w.countedUntil = map[Source]time.Duration{}
	}
	waited := now - max(due, w.countedUntil[source])
	w.countedUntil[source] = now
	return int64(max(waited, 0))
}

// Figure is the sum of one row over the schedules of a search.
type Figure struct {
	Total     int64 `json:"total"`     // The waits are in milliseconds.
	Schedules int64 `json:"schedules"` // The number of schedules in which users met it.
}

// Figures has the Figure of each row, by the row's name. The zero value is empty.
type Figures map[string]Figure

// Add adds one schedule.
func (f *Figures) Add(c Counts) {
	if *f == nil {
		*f = Figures{}
	}
	for row := range rows {
		count := c[row]
		met := count > 0
		if row >= ValueWait {
			met = time.Duration(count) >= longWait
			count = time.Duration(count).Milliseconds()
		}
		sum := (*f)[row.String()]
		sum.Total += count
		if met {
			sum.Schedules++
		}
		(*f)[row.String()] = sum
	}
}
