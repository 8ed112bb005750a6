package loss

// These are the size limits of the evidence. No limit drops anything silently: see the invariant in the package documentation.
const (
	// maxAbsences limits how many gone messages, and how many expected messages, a peer stores and sends. The peer keeps the
	// newest ones and raises the watermark to cover the others. The limit exceeds the number of publishers in a position, so a
	// reader that has read all its publishers is never behind the watermark.
	maxAbsences = 512
	// maxLosses limits the queue of losses that readers have yet to process. A reader that falls behind the queue gets a gap.
	maxLosses = 1 << 13
	// maxForgotten is how many forgotten publishers the peer still recognizes if they publish again. At the limit, the older
	// half is dropped and the watermark rises to cover it.
	maxForgotten = 1 << 16
	// maxClocks limits the table of clocks that positions use. At the limit, the least recently used clock is evicted. A reader
	// whose position refers to that clock gets a gap when it resumes: see trustedClock. Most positions refer to the oldest
	// clock, which is never evicted.
	maxClocks = 64
	// maxLate limits the list of recent late arrivals. At the limit, the two entries with the closest arrival times are merged.
	maxLate = 16
	// maxDoubts limits this peer's list of doubts, and the list of each neighbor. At the limit, two entries are merged.
	maxDoubts = 16
	// maxSuspicions limits the list of suspicions. At the limit, the two oldest entries are merged.
	maxSuspicions = 16
	// maxNews is how many notes a peer forwards in one batch, so that a faulty neighbor cannot flood the mesh with notes. If
	// there are more, the peer sends all its evidence again, at most once per resendEvery.
	maxNews = MaxShortNotes
	// maxReported is the number of publishers for which a cursor remembers the losses that it has reported. At the limit, the
	// cursor forgets them all. From then on it reports gaps, because a count might include messages that were counted before.
	maxReported = 4096
)

// limits holds the size limits of one peer. Each field defaults to the matching constant, such as maxAbsences.
type limits struct{ absences, losses, forgotten, clocks, late, doubts, suspicions, news, reported int }

var defaultLimits = limits{maxAbsences, maxLosses, maxForgotten, maxClocks, maxLate, maxDoubts, maxSuspicions, maxNews, maxReported}

// Shrink sets every limit to n, so that short tests can exceed the limits. Call it before any other method, with n from 2 to
// 16.
func (e *Evidence) Shrink(n int) { e.limits = limits{n, n, n, n, n, n, n, n, n} }

// These are the keys of the map that Overflows returns.
const (
	limitAbsences  = "absences"
	limitLosses    = "losses"
	limitForgotten = "forgotten"
	limitClocks    = "clocks"
	limitNews      = "news"

	limitDoubts     = "doubts"
	limitSuspicions = "suspicions"
	limitLate       = "late-arrivals"
	limitReported   = "reported-losses"
)

func (e *Evidence) overflow(limit string) {
	if e.overflows == nil {
		e.overflows = map[string]uint64{}
	}
	e.overflows[limit]++
}

// Overflows returns how often each limit has dropped evidence, by the limit's name. The caller must not change the map.
func (e *Evidence) Overflows() map[string]uint64 { return e.overflows }
