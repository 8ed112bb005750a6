package loss

// The limits of the evidence. None drops anything without a trace: see the invariant in the package's documentation.
const (
	// maxAbsences is how many absent messages of each kind a peer keeps and tells: the newest. The watermark rises over the
	// others. It is more than the publishers that a position names, so a reader that has read them all is never behind it.
	maxAbsences = 512
	// maxLosses is how many losses wait for readers. A reader that has not looked for so long is told of a gap.
	maxLosses = 1 << 13
	// maxForgotten is how many forgotten publishers are known again when they go on. At the limit the older half is dropped,
	// and the watermark rises over it.
	maxForgotten = 1 << 16
	// maxClocks is how many used clocks are known. At the limit the one that was used longest ago is forgotten, and a reader
	// that resumes from a position with it is told of a gap: see trustedClock. Most refer to the oldest clock, which stays.
	maxClocks = 64
	// maxLate is how many late arrivals are kept apart. At the limit the two that came closest in time are summed up.
	maxLate = 16
	// maxDoubts is how many doubts are kept apart, of this peer and of each neighbor. At the limit two become one that covers both.
	maxDoubts = 16
	// maxSuspicions is how many suspicions are kept apart. At the limit the two oldest become one that covers both.
	maxSuspicions = 16
	// maxNews is how many notes are passed on at a time, so that a neighbor that invents notes cannot flood the mesh. If there
	// are more, the neighbors are told everything anew, at most once in retellEvery.
	maxNews = MaxShortNotes
	// maxReported is for how many publishers a cursor remembers what its reader was told. At the limit it forgets all, and the
	// reader is told of gaps from then on, since a count might repeat an earlier one.
	maxReported = 4096
)

// limits are those of one peer. Each field stands for the constant of its name.
type limits struct{ absences, losses, forgotten, clocks, late, doubts, suspicions, news, reported int }

var defaultLimits = limits{maxAbsences, maxLosses, maxForgotten, maxClocks, maxLate, maxDoubts, maxSuspicions, maxNews, maxReported}

// Shrink sets every limit to n, so that short tests cross them. It is called before anything else, with an n from 2 to 16.
func (e *Evidence) Shrink(n int) { e.limits = limits{n, n, n, n, n, n, n, n, n} }

// The names under which Overflows counts.
const (
	limitAbsences  = "absences"
	limitLosses    = "losses"
	limitForgotten = "forgotten"
	limitClocks    = "clocks"
	limitNews      = "news"

	limitDoubts     = "doubts"
	limitSuspicions = "suspicions"
)

func (e *Evidence) overflow(limit string) {
	if e.overflows == nil {
		e.overflows = map[string]uint64{}
	}
	e.overflows[limit]++
}

// Overflows is how often each limit has dropped evidence, by its name. The caller must not change it.
func (e *Evidence) Overflows() map[string]uint64 { return e.overflows }
