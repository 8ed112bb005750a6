package loss

import (
	"time"

	"hearsay/internal/core/log/timing"
	"hearsay/internal/core/wire"
)

// The wall clock gives only an estimate of a downtime. But if the peer restarts and its machine does
// not, the machine's uptime can confirm that estimate. Such a restart causes no doubt (doubt.go), and
// casts no suspicion on the start times of readers (suspicion.go).

// These kinds of note are only saved, and never sent.
const (
	// noteBoot has the ID of the machine's boot as its Subject, and the machine's uptime as its Age.
	noteBoot wire.NoteKind = "boot"
	// noteEstimated has the age of exposure.estimatedUntil. It is omitted if that is LongAgo.
	noteEstimated wire.NoteKind = "estimated"
)

// boot is one run of the machine's kernel. The zero value means that it is unknown.
type boot struct {
	id uint64
	at time.Duration // at is when the machine booted.
}

// SetBoot records the ID of the machine's boot, and its uptime at the time now. Call it before Restore.
func (e *Evidence) SetBoot(now time.Time, id uint64, uptime time.Duration) {
	e.boot = boot{id: id, at: e.Instant(now) - uptime}
}

func (e *Evidence) bootFacts() []fact {
	if e.boot.id == 0 {
		return nil
	}
	facts := []fact{{kind: noteBoot, subject: e.boot.id, at: e.boot.at}}
	if until := e.exposure.estimatedUntil; until > timing.LongAgo {
		facts = append(facts, fact{kind: noteEstimated, at: until})
	}
	return facts
}

// checkDowntime reports whether the saved facts are of this boot, and the wall clock has advanced as
// much as the uptime since. If so, it also returns the saved exposure.estimatedUntil.
func (b boot) checkDowntime(saved []fact) (exact bool, estimatedUntil time.Duration) {
	estimatedUntil = timing.LongAgo
	for _, f := range saved {
		if f.kind == noteEstimated {
			estimatedUntil = f.at
		}
		if f.kind == noteBoot && f.subject == b.id {
			exact = (f.at - b.at).Abs() < timing.Reorder
		}
	}
	return exact, estimatedUntil
}
