package node

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/peer/internal/shell/loop"
)

// ReadersStatus sums up [Node.Readers]. A call of Status has it measured anew, unless it is only seconds old.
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
	// gaugePatience is how long Status waits for that. After it, the status has the previous measurement. A scrape has twice as long.
	gaugePatience = 500 * time.Millisecond
	// maxReaderLags bounds Status.ReaderLags, since each is a time series at every peer. ReadersStatus.Unnamed counts the rest.
	maxReaderLags = 100
)

// refresh has the readers measured for a status, if that is due.
func (l *lags) refresh(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, gaugePatience)
	defer cancel()
	done, _ := loop.Ask(ctx, l.shell.Loop, l.measureIfDue) // the status says why the loop does not answer
	if done != nil {
		select {
		case <-done:
		case <-ctx.Done():
		}
	}
}

// measureIfDue begins the next measurement for the status. It returns what is closed at its end, or nil if there is nothing to wait for.
func (l *lags) measureIfDue(now time.Time) <-chan struct{} {
	nothing := len(l.gauges) == 0 && l.shell.Mesh.Log().ValueTable().Len() == 0
	if l.running || now.Before(l.dueAt) || l.shortLived || nothing {
		return nil
	}
	l.running = true
	done := make(chan struct{})
	l.shell.Go(func() {
		defer close(done)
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
	if l.shell.Mesh.ValueState() == journal.ValuesLoading { // the records come with them, and a probe for readiness must not wait
		return nil
	}
	return done
}

// addReaders adds the last measurement to a status.
func (l *lags) addReaders(status *Status, now time.Time) {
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
