package loss

import "hearsay/internal/core/wire"

// noteAbandoned is a note that is only written to the data folder. It says that the peer has
// stopped waiting for the missing messages of the publisher Subject, up to the sequence number
// Count.
const noteAbandoned wire.NoteKind = "abandoned"

// abandonedFacts lists, for each publisher, the sequence number up to which the peer no longer
// waits for missing messages. Without these facts, each restart would begin that wait again.
//
// Publishers with only one message are left out, because they have no earlier message to wait for.
// If there are too many publishers, the oldest are left out too.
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

// SavedAbandoned returns the sequence number up to which the previous run had stopped waiting for a
// publisher's missing messages. It returns 0 if the data folder has no such record.
func (e *Evidence) SavedAbandoned(publisher uint64) uint64 { return e.disks.abandoned.seq(publisher) }
