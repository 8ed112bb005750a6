package loss

// These are the size limits of the tables in Evidence. If a limit drops an entry, readers that the
// entry could concern are warned that they may have lost messages.
const (
	// maxAbsences limits two lists: the messages that are lost, and those that the peer still waits
	// for. At the limit, the peer drops the oldest entry and remembers only its time, in
	// Evidence.watermark.
	//
	// The limit is higher than the number of publishers that fit in a position. So a reader whose
	// position lists all publishers never gets a warning because of it.
	maxAbsences = 512
	// maxLosses limits the queue of losses that readers have yet to process. If entries are dropped
	// before a reader has processed them, the reader is warned that an unknown number of messages
	// may be missing.
	maxLosses = 1 << 13
	// maxForgotten is the number of publishers whose last sequence number the peer remembers after
	// the log has removed them. At the limit, the older half is dropped, and Evidence.watermark
	// rises to the newest publication time among them.
	maxForgotten = 1 << 16
	// maxClocks limits the table of the mesh clocks to which saved positions refer. At the limit,
	// the least recently used clock is evicted. A reader whose position refers to that clock is
	// warned of a possible loss when it resumes. Most positions refer to the oldest clock, which is
	// never evicted.
	maxClocks = 64
	// maxLate limits the list of recent late arrivals. At the limit, the two entries with the
	// closest arrival times are merged.
	maxLate = 16
	// maxDoubts limits the entries in one Doubts, which records how uncertain a peer's timestamps
	// are. At the limit, two entries are merged.
	maxDoubts = 16
	// maxSuspicions limits the list of time ranges in which a wrong timestamp may have made readers
	// skip a message. At the limit, the two oldest entries are merged.
	maxSuspicions = 16
	// maxNews is how many notes a peer forwards in one batch, so that a faulty neighbor cannot
	// flood the mesh with notes. If there are more, the peer sends all its evidence again, at most
	// once per resendEvery. It allows for all clocks and late arrivals, and 64 missing messages.
	maxNews = 5 + maxLate + maxClocks + 64
	// maxReported is the number of publishers for which a cursor remembers the losses that it has
	// reported. At the limit, the cursor forgets them all. It could then count a loss twice, so
	// from then on it reports only that messages may be missing, without a count.
	maxReported = 4096
)

// limits contains the size limits of one peer. Each field defaults to the matching constant, such
// as maxAbsences.
type limits struct{ absences, losses, forgotten, clocks, late, doubts, suspicions, news, reported int }

var defaultLimits = limits{maxAbsences, maxLosses, maxForgotten, maxClocks, maxLate, maxDoubts, maxSuspicions, maxNews, maxReported}

// Shrink sets every limit to n, so that short tests can exceed the limits. Call it before any other
// method, with n from 2 to 16.
func (e *Evidence) Shrink(n int) { e.limits = limits{n, n, n, n, n, n, n, n, n} }

// Scale divides the limits of the tables that grow with the number of publishers. Call it before
// any other method.
func (e *Evidence) Scale(divisor int) {
	for _, limit := range []*int{&e.limits.absences, &e.limits.losses, &e.limits.forgotten, &e.limits.reported} {
		*limit = max(*limit/divisor, 2)
	}
}

// These are the keys of the map that Overflows returns.
const (
	limitAbsences  = "absences"
	limitLosses    = "losses"
	limitForgotten = "forgotten"
	limitClocks    = "clocks"
	limitNews      = "news"
	limitNonces    = "nonces"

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

// Overflows returns how often each limit has dropped evidence, by the limit's name. The caller must
// not change the map.
func (e *Evidence) Overflows() map[string]uint64 { return e.overflows }
