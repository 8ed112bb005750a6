package api

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"hearsay/internal/lack"
	"hearsay/peer/internal/moment"
	"hearsay/peer/node"
	"hearsay/peer/units"
)

// clockSlack is how far the clock of a client may be ahead.
const clockSlack = time.Minute

// parseWindow reads since and until. A client with notices may ask for nothing but its first position.
func (want *streamRequest) parseWindow(query url.Values) error {
	if !query.Has("since") && !query.Has("until") {
		return nil
	}
	clock := moment.Now()
	now := clock.Now
	span, err := clock.ParseSpan(timeIn(query, "since"), timeIn(query, "until"))
	if err != nil {
		return err
	}
	want.Since = span.Since.Time
	want.Until = span.Until.Time
	want.ToEnd = span.ToEnd
	begins := query.Has("since") || want.History || want.Current || want.Position != ""
	switch {
	case want.Since.After(now.Add(clockSlack)):
		return fmt.Errorf("since is in the future: the peer's clock says %s", now.Format(time.RFC3339))
	case query.Has("until") && !begins && !want.notices && want.Until.Before(now):
		return errors.New("until has passed, and the stream would begin now; add since, history or after")
	}
	return nil
}

// timeIn returns the text of a time, or nil. A URL turns the plus of +1h into a space.
func timeIn(query url.Values, name string) *string {
	if !query.Has(name) {
		return nil
	}
	if rest, plus := strings.CutPrefix(query.Get(name), " "); plus {
		if _, err := units.ParseDuration(rest); err == nil {
			return new("+" + rest)
		}
	}
	return new(query.Get(name))
}

// setWindow is the reverse of parseWindow.
func setWindow(query url.Values, options *node.ListenOptions) {
	if !options.Since.IsZero() && options.Position == "" {
		query.Set("since", options.Since.UTC().Format(time.RFC3339Nano))
	}
	if options.ToEnd {
		query.Set("until", "now")
	} else if !options.Until.IsZero() {
		query.Set("until", options.Until.UTC().Format(time.RFC3339Nano))
	}
}

// end ends a stream with until. One that has not come so far is cut, so that its client does not take it for whole.
func (o *relay) end() {
	past, cancel := context.WithCancel(context.Background())
	cancel()
	if _, err := o.sub.Next(past); !errors.Is(err, io.EOF) {
		panic(http.ErrAbortHandler)
	}
	o.notices.tell(o.w)
	o.progress.tellLive(o.w)
	o.progress.tellPosition(o.w)
	if o.events || o.notices != nil {
		last := windowNoticeOf(o.sub.Incomplete())
		last.End = true
		writeNotice(o.w, o.events, "end", last)
	}
}

// windowNotice says that a read by time has ended, that it may lack messages, or both.
type windowNotice struct {
	End        bool   `json:"end,omitempty"`
	Incomplete string `json:"incomplete,omitempty"`
	Warning    string `json:"warning,omitempty"`
}

func windowNoticeOf(incomplete *node.Warning) windowNotice {
	if incomplete == nil {
		return windowNotice{}
	}
	return windowNotice{Incomplete: incomplete.Cause, Warning: incomplete.Text + "; " + incomplete.Remedy}
}

// tellExpired says at the start of a stream that its time has expired. The stream may have no end, or be resumed without its since.
func (n *notifier) tellExpired(w io.Writer) {
	if incomplete := n.sub.Incomplete(); incomplete != nil && incomplete.Cause == string(lack.Expired) {
		writeNotice(w, n.events, "incomplete", windowNoticeOf(incomplete))
	}
}
