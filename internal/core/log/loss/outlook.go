package loss

import "time"

// Outlook is a comparable summary of what the peer knows about losses and clocks. While it stays
// the same, Cursor.Update has nothing new to report to a caught-up reader, so idle readers need not
// be woken.
type Outlook struct {
	revision   uint64 // The revision rises whenever the saved evidence may have changed.
	losses     int
	lacking    bool
	amongDisks bool
	nextOutage uint64
	clock      uint64
	clockZero  time.Duration
}

// WithoutPositions returns o without the fields that matter only to resuming readers. It is for the
// log of transient messages, in which no reader resumes.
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
