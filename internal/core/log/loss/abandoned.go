package loss

import "hearsay/internal/core/wire"

// noteAbandoned is saved, and never sent. Its Count is the Publisher.Abandoned of the publisher Subject.
const noteAbandoned wire.NoteKind = "abandoned"

// abandonedFacts returns a fact for each publisher of which the log has abandoned some messages. That excludes
// a short-lived sender's only message. Beyond the limit it leaves the oldest publishers out,
// whose holes a restart then awaits again.
func (e *Evidence) abandonedFacts(log Log) (facts []fact) {
	var all []absence
	for p := range log.Publishers {
		if p.Abandoned > 0 && p.Last > 1 {
			all = append(all, absence{publisher: p.ID, seq: p.Abandoned, published: p.Published})
		}
	}
	if len(all) > e.limits.absences {
		e.overflow(limitAbsences)
		all, _ = newestOf(all, e.limits.absences)
	}
	for _, a := range all {
		facts = append(facts, fact{kind: noteAbandoned, subject: a.publisher, count: a.seq})
	}
	return facts
}

// SavedAbandoned returns the Publisher.Abandoned that the data folder had at the start.
func (e *Evidence) SavedAbandoned(publisher uint64) uint64 { return e.disks.abandoned.seq(publisher) }
