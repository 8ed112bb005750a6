package cli

import (
	"errors"
	"fmt"
	"math"
	"time"
	_ "time/tzdata" // the image has no zone files

	"hearsay/peer/internal/format/moment"
)

// window is the time range given by --since and --until.
type window struct{ moment.Span }

func parseWindow(since, until *string) (w window, err error) {
	clock := moment.Now()
	w.Span, err = clock.ParseSpan(since, until)
	switch {
	case err != nil:
		return w, usageError{fmt.Errorf("--%w", err)}
	case w.Since.After(clock.Now):
		remedy := `add the date, or "yesterday"`
		if !moment.IsTimeOfDay(*since) {
			remedy = "give a time before now, which is " + moment.Format(clock.Now)
		}
		return w, usageError{fmt.Errorf("--since is in the future (%s); %s", moment.Format(w.Since.Time), remedy)}
	case !w.Until.IsZero() && w.Until.Before(w.Since.Time):
		return w, usageError{errors.New("--until is before --since; a duration counts back from now, as in --since 2h --until 1h")}
	}
	return w, nil
}

// nanos returns the range as Unix nanoseconds, the form that the data files use.
func (w window) nanos() (since, until int64) {
	since, until = math.MinInt64, math.MaxInt64
	if w.Since.After(time.Unix(0, 0)) {
		since = w.Since.UnixNano()
	}
	if !w.Until.IsZero() {
		until = w.Until.UnixNano()
	}
	return since, until
}
