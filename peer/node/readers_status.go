package node

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// ReadersStatus sums up [Node.Readers]. A call of Status has it measured anew for later calls.
type ReadersStatus struct {
	Count    int    `json:"count"`               // How many there are
	AtRisk   int    `json:"at_risk"`             // How many are about to miss messages
	WithLoss int    `json:"with_loss,omitempty"` // How many are not connected, and have missed messages
	LagMS    int64  `json:"lag_ms"`              // Age of the oldest message that waits for one
	Slowest  string `json:"slowest,omitempty"`   // That reader's name
	Unnamed  int    `json:"unnamed,omitempty"`   // How many have no room in reader_lags
}

// ReaderLag is how far one of [Node.Readers] is behind.
type ReaderLag struct {
	Name  string `json:"name"`   // Its name, or client ID
	Kind  string `json:"kind"`   // As in hearsay readers
	LagMS int64  `json:"lag_ms"` // Age of the oldest message that waits for it
}

const (
	// Status has the readers measured at most every gaugeEvery, and for one part in gaugeShare of the time.
	gaugeEvery = 5 * time.Second
	gaugeShare = 20
	// maxReaderLags bounds Status.ReaderLags, since each is a time series at every peer. ReadersStatus.Unnamed counts the rest.
	maxReaderLags = 100
)

// measureIfDue begins the next measurement for the status.
func (l *lags) measureIfDue(now time.Time) {
	nothing := len(l.gauges) == 0 && l.shell.Mesh.Log().ValueTable().Len() == 0
	if l.running || now.Before(l.dueAt) || l.shortLived || nothing {
		return
	}
	l.running = true
	l.shell.Go(func() {
		records, err := l.records(l.shell.Context()) // the state of the values, or of the links, says why it fails
		began := time.Now()
		if err == nil {
			_ = l.measure(l.shell.Context(), records) // it fails only when the node stops
		}
		took := time.Since(began)
		l.shell.Tell(func(end time.Time) {
			l.running = false
			l.dueAt = end.Add(max(gaugeEvery, gaugeShare*took))
		})
	})
}

// addReaders adds the last measurement to a status.
func (l *lags) addReaders(status *Status, now time.Time) {
	l.measureIfDue(now)
	if len(l.gauges) > 0 {
		status.Readers, status.ReaderLags = sumUpReaders(l.list(now))
	}
}

// sumUpReaders changes the order of the list. Of readers that share a name, the lags have the slowest.
func sumUpReaders(list []Reader) (*ReadersStatus, []ReaderLag) {
	slices.SortFunc(list, func(a, b Reader) int { return cmp.Or(cmp.Compare(b.LagMS, a.LagMS), strings.Compare(a.Name, b.Name)) })
	sum := &ReadersStatus{Count: len(list), LagMS: list[0].LagMS}
	if sum.LagMS > 0 {
		sum.Slowest = list[0].Name
	}
	var readers, sessions []ReaderLag
	seen := map[[2]string]bool{}
	for _, r := range list {
		if r.AtRisk {
			sum.AtRisk++
		}
		if r.Missed > 0 {
			sum.WithLoss++
		}
		key := [2]string{r.Name, r.Kind()}
		switch {
		case seen[key]:
		case r.MQTT:
			sessions = append(sessions, ReaderLag{r.Name, r.Kind(), r.LagMS})
		default:
			readers = append(readers, ReaderLag{r.Name, r.Kind(), r.LagMS})
		}
		seen[key] = true
	}
	named := append(readers, sessions...)
	sum.Unnamed = max(len(named)-maxReaderLags, 0)
	named = named[:len(named)-sum.Unnamed]
	slices.SortStableFunc(named, func(a, b ReaderLag) int { return strings.Compare(a.Name, b.Name) })
	return sum, named
}
