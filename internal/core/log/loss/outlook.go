package loss

import "time"

// Outlook summarizes the evidence on which a caught-up reader depends. While it stays the same,
// Cursor.Update has nothing new to report to such a reader.
type Outlook struct {
	revision   uint64 // It rises with each new clock, late arrival, suspicion and sweep.
	losses     int
	lacking    bool
	amongDisks bool
	nextOutage uint64
	clock      uint64
	clockZero  time.Duration
}

// WithoutPositions returns the part of o that concerns a log from which no reader resumes.
func (o Outlook) WithoutPositions() Outlook { return Outlook{losses: o.losses} }

// Outlook returns the current Outlook.
func (e *Evidence) Outlook() Outlook {
	oldest := e.OldestClock()
	return Outlook{
		revision:   e.revision,
		losses:     e.absences.losses.total(),
		lacking:    e.Lacking(),
		amongDisks: e.AmongDisks(),
		nextOutage: e.NextOutage(),
		clock:      oldest.ID,
		clockZero:  oldest.Zero,
	}
}
