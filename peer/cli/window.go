package cli

import (
	"errors"
	"fmt"
	"math"
	"time"

	"hearsay/peer/internal/moment"
)

// window is what --since and --until say. A zero time is no limit.
type window struct {
	since, until time.Time
	toEnd        bool // --until is now, which the peer's clock tells
}

func parseWindow(since, until *string) (w window, err error) {
	now := time.Now()
	if since != nil {
		if w.since, err = moment.Parse(*since, now); err != nil {
			return w, usageError{fmt.Errorf("--since: %w", err)}
		}
	}
	w.toEnd = until != nil && moment.IsNow(*until)
	if until != nil && !w.toEnd {
		if w.until, err = moment.Parse(*until, now); err != nil {
			return w, usageError{fmt.Errorf("--until: %w", err)}
		}
	}
	switch {
	case w.since.After(now):
		return w, usageError{fmt.Errorf("--since is in the future (%s); add the date, or \"yesterday\"", w.since.Format(time.RFC3339))}
	case !w.until.IsZero() && w.until.Before(w.since):
		return w, usageError{errors.New("--until is before --since; a duration counts back from now, as in --since 2h --until 1h")}
	}
	return w, nil
}

// nanos are the two times for the files.
func (w window) nanos() (since, until int64) {
	since, until = math.MinInt64, math.MaxInt64
	if w.since.After(time.Unix(0, 0)) {
		since = w.since.UnixNano()
	}
	if !w.until.IsZero() {
		until = w.until.UnixNano()
	}
	return since, until
}
