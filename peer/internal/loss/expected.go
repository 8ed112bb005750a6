package loss

import (
	"iter"
	"time"
)

// Expected is the last known message of a publisher, if it has not come and is not known to be gone.
type Expected struct {
	Publisher uint64
	Published time.Duration // at the latest
	Since     time.Duration // when a review first found it missing; LongAgo if none has
}

// Expected yields the messages that neighbors have named, here or elsewhere, and that may still come.
func (e *Evidence) Expected(log Log) iter.Seq[Expected] {
	return func(yield func(Expected) bool) {
		mayCome := func(a absence) bool {
			return e.isAbsent(log, a) && !e.HasExpired(a.published) && !e.absences.gone.has(a)
		}
		for _, a := range e.absences.expected {
			if mayCome(a) && !yield(Expected{a.publisher, a.published, a.waitingSince}) {
				return
			}
		}
		for p := range log.Publishers {
			a, pending := p.claimed()
			if !p.Claim.reviewed {
				a.waitingSince = LongAgo
			}
			if pending && mayCome(a) && !yield(Expected{a.publisher, a.published, a.waitingSince}) {
				return
			}
		}
	}
}

// IsGone reports whether a message that was never here, or a later one of its publisher, is known to be gone.
func (e *Evidence) IsGone(publisher, seq uint64) bool { return e.absences.gone.seq(publisher) >= seq }
