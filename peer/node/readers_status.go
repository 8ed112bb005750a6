package node

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/read/lag"
)

// ReadersStatus summarizes the result of [Node.Readers].
// Status measures the readers again if the last measurement is more than a few seconds old.
type ReadersStatus struct {
	Count    int    `json:"count"`               // Number of readers
	AtRisk   int    `json:"at_risk"`             // Readers that are so far behind that their unread messages will soon be deleted from the log
	WithLoss int    `json:"with_loss,omitempty"` // Disconnected readers that have missed messages
	LagMS    int64  `json:"lag_ms"`              // Age of the oldest message that any reader has not handled
	Slowest  string `json:"slowest,omitempty"`   // The name of the reader with the largest lag
	Unnamed  int    `json:"unnamed,omitempty"`   // Readers that are omitted from reader_lags because that list is full

	Uncounted int `json:"uncounted,omitempty"` // Backlogs that the peer has not finished counting, so that the other figures may be too low
}

// ReaderLag is how far one of [Node.Readers] is behind.
type ReaderLag struct {
	Name  string `json:"name"`   // The reader's name, or its MQTT client ID
	Kind  string `json:"kind"`   // The kind of reader, as hearsay readers shows it
	LagMS int64  `json:"lag_ms"` // Age of the oldest message that the reader has not handled
}

// HaltedReader is one of [Node.Readers] that handles no messages now.
type HaltedReader struct {
	Name  string `json:"name"`  // The reader's name
	Kind  string `json:"kind"`  // "reader" or "group"
	Peer  string `json:"peer"`  // The peer at which the reader last read
	State string `json:"state"` // "failing" if the reader has not got past its last error, and otherwise "disconnected"
}

const (
	// Status measures the readers' backlogs at most once per gaugeEvery.
	// After a slow measurement it waits gaugeShare times as long as that took, so measuring uses at most about 5% of the time.
	gaugeEvery = 5 * time.Second
	gaugeShare = 20
	// gaugePatience is how long Status waits for a new measurement of the readers before it uses the previous one.
	// It is half the time that the metrics endpoint allows for Status.
	gaugePatience = 500 * time.Millisecond
	// maxReaderLags limits the entries of Status.ReaderLags, because every peer exports each entry as a time series.
	// ReadersStatus.Unnamed counts the readers that are left out.
	maxReaderLags = 100
)

// measureIfDue starts the next measurement for the status, if one is due. It returns a channel that is closed when the
// measurement ends, or nil if the caller should not wait.
func (l *lags) measureIfDue(now time.Time) <-chan struct{} {
	nothing := len(l.gauges) == 0 && l.shell.Mesh.Log().ValueTable().Len() == 0
	if l.running || now.Before(l.dueAt) || l.shortLived || nothing {
		return nil
	}
	l.running = true
	done := make(chan struct{})
	l.shell.Go(func() {
		defer close(done)
		// An error needs no report here, because other fields of the status show its cause.
		records, err := l.records(l.shell.Context())
		began := time.Now()
		if err == nil {
			_ = l.measure(l.shell.Context(), records, func(time.Time) {}) // it fails only when the node stops
		}
		took := time.Since(began)
		l.shell.Tell(func(end time.Time) {
			l.running = false
			l.dueAt = end.Add(max(gaugeEvery, gaugeShare*took))
		})
	})
	// Do not make the caller wait while the node is still loading kept values, which include the readers' records.
	// The caller may be a readiness probe, which needs a quick answer.
	if l.shell.Mesh.ValueState() == journal.ValuesLoading {
		return nil
	}
	return done
}

// addReaders adds the last measurement to a status.
func (l *lags) addReaders(status *Status, now time.Time) {
	if len(l.gauges) > 0 {
		// The omitted sessions only add to the totals. A list of them all would be slow to make for each status.
		counted := slices.DeleteFunc(slices.Clone(l.gauges), func(g *lag.Gauge) bool { return g.Omitted })
		omitted := len(l.gauges) - len(counted)
		list := l.list(now, counted)
		status.Warnings = append(status.Warnings, unreadWarnings(list)...)
		rankReaders(list, lastSaved(counted))
		status.Readers, status.ReaderLags = sumUpReaders(list)
		status.HaltedReaders = haltedReaders(list)
		status.Readers.Count += omitted
		status.Readers.Unnamed += omitted
		status.Readers.Uncounted = l.unfinished
	}
}

// readerKey identifies the time series of a reader. A reader, a group and an MQTT session may have the same name.
type readerKey struct {
	name        string
	mqtt, group bool
}

func (r *Reader) key() readerKey { return readerKey{name: r.Name, mqtt: r.MQTT, group: r.Group} }

// lastSaved returns when each reader and group last stored its progress.
func lastSaved(gauges []*lag.Gauge) map[readerKey]time.Time {
	saved := map[readerKey]time.Time{}
	for _, g := range gauges {
		key := readerKey{name: g.Name, mqtt: g.MQTT, group: g.Group != nil}
		if g.Saved.After(saved[key]) {
			saved[key] = g.Saved
		}
	}
	return saved
}

// rankReaders sorts first the readers that most need a place in the limited lists of the status.
//
// Connected readers come first, by their lag. Stopped ones follow, the newest first, because names that are no longer used
// have the largest lag of all. MQTT sessions come last: there may be thousands, and no alert looks at the lag of one.
func rankReaders(list []Reader, saved map[readerKey]time.Time) {
	slices.SortFunc(list, func(a, b Reader) int {
		if order := cmp.Or(trueFirst(!a.MQTT, !b.MQTT), trueFirst(a.Connected, b.Connected)); order != 0 {
			return order
		}
		if a.Connected {
			return slowestFirst(a, b)
		}
		return cmp.Or(saved[b.key()].Compare(saved[a.key()]), slowestFirst(a, b))
	})
}

func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

func slowestFirst(a, b Reader) int {
	return cmp.Or(cmp.Compare(b.LagMS, a.LagMS), strings.Compare(a.Name, b.Name))
}

// haltedReaders implements Status.HaltedReaders, for a list that rankReaders has sorted.
func haltedReaders(list []Reader) []HaltedReader {
	var failing, disconnected []HaltedReader
	for _, r := range list {
		switch {
		case r.MQTT || r.Bridge:
		case r.Failing && !r.GaveUp:
			failing = append(failing, HaltedReader{Name: r.Name, Kind: r.Kind(), Peer: r.Peer, State: "failing"})
		case !r.Connected:
			disconnected = append(disconnected, HaltedReader{Name: r.Name, Kind: r.Kind(), Peer: r.Peer, State: "disconnected"})
		}
	}
	all := slices.Concat(failing, disconnected)
	return all[:min(len(all), maxReaderLags)]
}

// unreadWarnings returns a warning if a consumer group has a topic filter that none of its current members reads.
// The warning names the first such group, and gives the number of them.
func unreadWarnings(list []Reader) []Warning {
	groups := slices.DeleteFunc(slices.Clone(list), func(r Reader) bool { return len(r.UnreadFilters) == 0 })
	if len(groups) == 0 {
		return nil
	}
	first := &groups[0]
	text := fmt.Sprintf("no member of the consumer group %q reads %.80q any more (waiting messages: %d)", first.Name, first.UnreadFilters, first.UnreadWaiting)
	if len(groups) > 1 {
		text += fmt.Sprintf(", and it is the first of %d such groups", len(groups))
	}
	return []Warning{{
		Cause: "filter-unread", Text: text,
		Remedy: "start a member with all the filters; if they were removed on purpose, this warning ends after the retention time",
	}}
}

// sumUpReaders returns a summary of a list that rankReaders has sorted, and the lag of its first readers.
// Of several connected readers with the same name, only the slowest is listed with its lag.
func sumUpReaders(list []Reader) (*ReadersStatus, []ReaderLag) {
	slowest := slices.MinFunc(list, slowestFirst)
	sum := &ReadersStatus{Count: len(list), LagMS: slowest.LagMS}
	if sum.LagMS > 0 {
		sum.Slowest = slowest.Name
	}
	var named []ReaderLag
	seen := map[readerKey]bool{}
	for _, r := range list {
		if r.AtRisk {
			sum.AtRisk++
		}
		if r.Missed > 0 {
			sum.WithLoss++
		}
		if !seen[r.key()] {
			named = append(named, ReaderLag{r.Name, r.Kind(), r.LagMS})
		}
		seen[r.key()] = true
	}
	sum.Unnamed = max(len(named)-maxReaderLags, 0)
	named = named[:len(named)-sum.Unnamed]
	slices.SortStableFunc(named, func(a, b ReaderLag) int { return strings.Compare(a.Name, b.Name) })
	return sum, named
}
