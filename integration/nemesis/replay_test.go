package nemesis_test

import (
	"slices"
	"time"
)

// The promises of docs/reference/readers.md, "Read by time", and of docs/reference/storage.md, "Faults".
const (
	// A peer's log lacks an acknowledged message, although the network is whole and its disk works.
	notKept rule = "not kept"
	// A bounded read says that it may not be whole, although the network is.
	incomplete rule = "incomplete"
	// A bounded read has no end notice.
	unended rule = "unended"
)

const (
	// unreached is why a read is incomplete for unreachedFor after a neighbor has vanished without a goodbye.
	unreached    = "unreached"
	unreachedFor = 10 * time.Minute
	// viewerGone takes the place of unreached if the peer has no event from that neighbor.
	viewerGone = "vanished"
)

// A replay is a read of a peer's whole log, with history=true&until=now.
type replay struct {
	reading
	Begun      time.Duration
	Ended      bool   // its end notice came
	Incomplete string // the cause in that notice
}

// checkReplay demands that a replay has all acknowledged messages, and ends without a doubt. No outage excuses it: the peer
// must fetch what it could not save.
func checkReplay(h history, r replay) []anomaly {
	var found []anomaly
	for _, w := range r.lacks(h.Writes) {
		found = append(found, anomaly{notKept, r.Reader, w.Text})
	}
	return append(found, checkEnd(h, r)...)
}

// checkEnd demands an end notice that has no cause of doubt, or a true one.
func checkEnd(h history, r replay) []anomaly {
	isRecent := func(at time.Duration) bool { return at <= r.Begun && r.Begun < at+unreachedFor }
	switch {
	case !r.Ended:
		return []anomaly{{unended, r.Reader, ""}}
	case r.Incomplete == "":
		return nil
	case (r.Incomplete == unreached || r.Incomplete == viewerGone) && slices.ContainsFunc(h.Vanished, isRecent):
		return nil
	}
	return []anomaly{{incomplete, r.Reader, r.Incomplete}}
}
