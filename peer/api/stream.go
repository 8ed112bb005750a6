package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"hearsay/peer/node"
)

// streamRequest is what a client asks of a stream.
type streamRequest struct {
	node.ListenOptions
	events     bool // server-sent events in place of JSON lines
	blankLines bool // as keep-alive
	notices    bool // of losses
	progress   bool // it is told where it is, also without a message
}

func parseStreamRequest(r *http.Request) (streamRequest, error) {
	query := r.URL.Query()
	want := streamRequest{events: strings.Contains(r.Header.Get("Accept"), "text/event-stream")}
	var historyErr, keepAliveErr, noticesErr error
	want.History, historyErr = querySwitch(query, "history")
	want.blankLines, keepAliveErr = querySwitch(query, "keepalive")
	want.notices, noticesErr = querySwitch(query, "notices")
	want.Own = true
	// A client that reconnects repeats its address, with the first position or the wish for history in it.
	want.Position = cmp.Or(r.Header.Get("Last-Event-ID"), query.Get("after"))
	// A client that names an empty position has lost its own.
	want.Gap = want.Position == "" && query.Has("after")
	return want, cmp.Or(historyErr, keepAliveErr, noticesErr)
}

// messages serves GET /messages.
func (s *Server) messages(w http.ResponseWriter, r *http.Request) {
	want, err := parseStreamRequest(r)
	if err := cmp.Or(err, refuseTopics(r, "GET /subscribe")); err != nil {
		fail(w, http.StatusBadRequest, err.Error())
		return
	}
	s.stream(w, r, want)
}

// subscribe serves GET /subscribe.
func (s *Server) subscribe(w http.ResponseWriter, r *http.Request) {
	query, queryErr := strictQuery(r)
	want, err := parseStreamRequest(r)
	var filterErr, currentErr error
	want.Topics, filterErr = filtersOf(r)
	want.Current, currentErr = bareSwitch(query, "current")
	want.progress = want.notices || want.events
	if err := cmp.Or(queryErr, err, filterErr, currentErr); err != nil {
		fail(w, http.StatusBadRequest, err.Error())
		return
	}
	s.stream(w, r, want)
}

// stream writes what is delivered and published here, until the client goes: from now on, from the oldest message
// that is kept, or behind the position that it names. The answer is JSON lines, or server-sent events with the same JSON, whose id is the position. So a browser's
// EventSource misses nothing when it reconnects.
func (s *Server) stream(w http.ResponseWriter, r *http.Request, want streamRequest) {
	events := want.events
	select {
	case s.streams <- struct{}{}:
		defer func() { <-s.streams }()
	default:
		refuseStream(w, events && fromBrowser(r))
		return
	}
	rc := http.NewResponseController(w)
	rc.SetReadDeadline(time.Time{}) // the stream outlives the time for a request
	sub, err := s.node.Listen(want.ListenOptions)
	if err != nil {
		if want.Position != "" && !errors.Is(err, node.ErrBadTopic) {
			err = fmt.Errorf("%w; without a position the stream begins with what is said from now on", err)
		}
		fail(w, http.StatusBadRequest, err.Error())
		return
	}
	defer sub.Close()
	rc.SetWriteDeadline(time.Now().Add(streamFor))
	first := sub.Position()
	setStreamHeaders(w.Header(), r, first, events)
	if events {
		w.Header().Set("Content-Type", "text/event-stream")
		fmt.Fprintf(w, "id: %s\n\n", first)
	} else {
		w.Header().Set("Content-Type", "application/x-ndjson")
		w.WriteHeader(http.StatusOK)
	}
	rc.Flush()
	keepAlive := "" // an empty line would trip a reader of JSON lines that has not asked for it
	if events {
		keepAlive = ":\n\n"
	} else if want.blankLines {
		keepAlive = "\n"
	}
	out := relay{server: s, w: w, r: r, sub: sub, events: events}
	if want.notices {
		out.notices = &notifier{sub: sub, events: events}
	}
	keepAliveAfter := cmp.Or(s.options.keepAlive, keepAliveEvery)
	turn := keepAliveAfter
	if want.progress {
		out.progress = &progress{sub: sub, events: events, told: first, opening: want.Current && want.notices}
		turn = min(turn, progressEvery)
	}
	for due := time.Now().Add(keepAliveAfter); out.run(turn) && s.admits(r); {
		rc.SetWriteDeadline(time.Now().Add(streamFor))
		out.progress.tellPosition(w)
		if !time.Now().Before(due) {
			io.WriteString(w, keepAlive)
			due = time.Now().Add(keepAliveAfter)
		}
		if rc.Flush() != nil { // as it is after a write that has failed
			return
		}
	}
}

// relay writes the messages of one stream.
type relay struct {
	server   *Server
	w        http.ResponseWriter
	r        *http.Request
	sub      *node.Subscription
	events   bool
	notices  *notifier
	progress *progress
}

// run writes messages until the time is up or a notice is due, and reports whether the stream goes on.
func (o *relay) run(limit time.Duration) bool {
	w, sub := o.w, o.sub
	ctx, cancel := context.WithTimeout(o.r.Context(), limit)
	defer cancel()
	ctx, stop := o.notices.untilLoss(ctx)
	defer stop()
	rc := http.NewResponseController(w)
	if !o.notices.tell(w) || o.progress.tellLive(w) && rc.Flush() != nil {
		return false
	}
	enc := NewEncoder(w)
	flushed := true
	for m := range sub.All(ctx) {
		if flushed {
			if !o.server.admits(o.r) {
				return false
			}
			rc.SetWriteDeadline(time.Now().Add(streamFor))
		}
		if !o.notices.tell(w) {
			return false
		}
		line := ToMessage(&m)
		line.Position = sub.Position()
		if o.events {
			fmt.Fprintf(w, "id: %s\ndata: ", line.Position)
		}
		if enc.Encode(line) != nil {
			return false
		}
		if o.events {
			io.WriteString(w, "\n")
		}
		o.progress.sent(line.Position)
		o.progress.tellLive(w)
		if flushed = sub.Buffered() == 0; flushed && rc.Flush() != nil {
			return false
		}
	}
	return ctx.Err() != nil && o.r.Context().Err() == nil
}

// refuseStream says that all places for streams are taken. An EventSource gives up for good at any status but 200, so it gets
// a stream that ends at once, and asks again.
func refuseStream(w http.ResponseWriter, eventSource bool) {
	why := fmt.Sprintf("%d clients read the messages already", maxStreams)
	if !eventSource {
		fail(w, http.StatusServiceUnavailable, why)
		return
	}
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("Content-Type", "text/event-stream")
	fmt.Fprintf(w, ": %s\nretry: %d\n", why, retryAfter.Milliseconds())
}
