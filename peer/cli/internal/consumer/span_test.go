package consumer

import (
	"bytes"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/peer/api"
	"hearsay/peer/internal/format/moment"
)

var toEnd = moment.Span{ToEnd: true}

func spanSince(t time.Time) moment.Span { return moment.Span{Since: moment.Time{Time: t}} }

// clocked is a peer whose answers have some headers.
type clocked struct {
	*script
	header http.Header
}

func (c clocked) locate() (*api.Client, error) {
	return api.NewClient("peer:1").By(c), nil
}

func (c clocked) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Path == "/healthz" {
		return &http.Response{StatusCode: http.StatusOK, Header: c.header, Body: http.NoBody}, nil
	}
	return c.script.RoundTrip(r)
}

func TestAnAgeCountsByThePeersClock(t *testing.T) {
	hourAgo := time.Date(1999, 12, 31, 23, 0, 0, 0, time.UTC) // virtual time begins with the year 2000
	behind := http.Header{"Hearsay-Time": {"1999-12-31T22:00:00Z"}}
	for name, c := range map[string]struct {
		header         http.Header
		relative       bool
		since, printed string
	}{
		"a peer that is behind":       {behind, true, "21:00:00", "21:30 "},
		"a peer that is ahead":        {http.Header{"Hearsay-Time": {"2000-01-01T00:40:00Z"}}, true, "23:40:00", "23:50 "},
		"a response without the time": {http.Header{}, true, "23:00:00", "23:30 "},
		"a time of day is no age":     {behind, false, "23:00:00", "23:30 "},
	} {
		var feed string
		for _, clock := range []string{"20:30", "21:30", "23:30", "23:50"} {
			feed += fmt.Sprintf(`{"id":%q,"text":%[1]q,"time":"1999-12-31T%[1]s:00Z"}`+"\n", clock)
		}
		peer := &script{feeds: []string{feed}}
		var log bytes.Buffer
		cfg := Config{Locate: clocked{peer, c.header}.locate, Count: 1, Log: slog.New(slog.NewTextHandler(&log, nil))}
		cfg.Span.Since = moment.Time{Time: hourAgo, Relative: c.relative}
		printed, err := consume(t, peer, cfg)
		query := "since=1999-12-31T" + strings.ReplaceAll(c.since, ":", "%3A") + "Z"
		if err != nil || printed != c.printed || !slices.Equal(peer.queries, []string{query}) {
			t.Errorf("%s: it prints %q (%v), and asks for %q", name, printed, err, peer.queries)
		}
		if !strings.Contains(log.String(), "reading since 1999-12-31 "+c.since+" +00:00 UTC") {
			t.Errorf("%s: it logs %s", name, &log)
		}
	}
}
