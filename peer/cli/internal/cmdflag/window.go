package cmdflag

import (
	"errors"
	"fmt"
	"math"
	"time"

	"hearsay/peer/cli/internal/exit"
	"hearsay/peer/internal/format/moment"
)

// Window is the time range given by --since and --until.
type Window struct{ moment.Span }

// ParseWindow parses --since and --until. Either may be nil.
func ParseWindow(since, until *string) (w Window, err error) {
	clock := moment.Now()
	w.Span, err = clock.ParseSpan(since, until)
	switch {
	case err != nil:
		return w, exit.UsageError{Err: fmt.Errorf("--%w", err)}
	case w.Since.After(clock.Now):
		remedy := `add the date, or "yesterday"`
		if !moment.IsTimeOfDay(*since) {
			remedy = "give a time before now, which is " + moment.Format(clock.Now)
		}
		return w, exit.UsageError{Err: fmt.Errorf("--since is in the future (%s); %s", moment.Format(w.Since.Time), remedy)}
	case !w.Until.IsZero() && w.Until.Before(w.Since.Time):
		return w, exit.UsageError{Err: errors.New("--until is before --since; a duration counts back from now, as in --since 2h --until 1h")}
	}
	return w, nil
}

// Nanos returns the range as Unix nanoseconds, the form that the data files use.
func (w Window) Nanos() (since, until int64) {
	since, until = math.MinInt64, math.MaxInt64
	if w.Since.After(time.Unix(0, 0)) {
		since = w.Since.UnixNano()
	}
	if !w.Until.IsZero() {
		until = w.Until.UnixNano()
	}
	return since, until
}
