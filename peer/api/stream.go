package api

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"hearsay/peer/node"
)

// messages streams what is delivered and published here, until the client goes: from now on, from the oldest message
// that is kept, or behind the position that it names. The answer is JSON lines, or server-sent events with the same JSON, whose id is the position. So a browser's
// EventSource misses nothing when it reconnects.
func (s *Server) messages(w http.ResponseWriter, r *http.Request) {
	events := strings.Contains(r.Header.Get("Accept"), "text/event-stream")
	select {
	case s.streams <- struct{}{}:
		defer func() { <-s.streams }()
	default:
		refuseStream(w, events && fromBrowser(r))
		return
	}
	history, historyErr := querySwitch(r, "history")
	blankLines, keepAliveErr := querySwitch(r, "keepalive")
	wantsNotices, noticesErr := querySwitch(r, "notices")
	if err := cmp.Or(historyErr, keepAliveErr, noticesErr); err != nil {
		fail(w, http.StatusBadRequest, err.Error())
		return
	}
	sub, err := s.subscribe(r, history)
	if err != nil {
		fail(w, http.StatusBadRequest, err.Error()+"; without a position the stream begins with what is said from now on")
		return
	}
	defer sub.Close()
	rc := http.NewResponseController(w)
	rc.SetReadDeadline(time.Time{}) // the stream outlives the time for a request
	rc.SetWriteDeadline(time.Now().Add(streamFor))
	setStreamHeaders(w.Header(), r, sub.Position(), events)
	if events {
		w.Header().Set("Content-Type", "text/event-stream")
		fmt.Fprintf(w, "id: %s\n\n", sub.Position())
	} else {
		w.Header().Set("Content-Type", "application/x-ndjson")
		w.WriteHeader(http.StatusOK)
	}
	rc.Flush()
	keepAlive := "" // an empty line would trip a reader of JSON lines that has not asked for it
	if events {
		keepAlive = ":\n\n"
	} else if blankLines {
		keepAlive = "\n"
	}
	var notices *notifier
	if wantsNotices {
		notices = &notifier{sub: sub, events: events}
	}
	for s.relay(w, r, sub, notices, events) && s.admits(r) {
		rc.SetWriteDeadline(time.Now().Add(streamFor))
		if _, err := io.WriteString(w, keepAlive); err != nil || rc.Flush() != nil {
			return
		}
	}
}

// relay writes messages until a keep-alive or a notice is due, and reports whether the stream goes on.
func (s *Server) relay(w http.ResponseWriter, r *http.Request, sub *node.Subscription, notices *notifier, events bool) bool {
	ctx, cancel := context.WithTimeout(r.Context(), cmp.Or(s.options.keepAlive, keepAliveEvery))
	defer cancel()
	ctx, stop := notices.untilLoss(ctx)
	defer stop()
	if !notices.tell(w) {
		return false
	}
	rc := http.NewResponseController(w)
	enc := NewEncoder(w)
	flushed := true
	for m := range sub.All(ctx) {
		if flushed {
			if !s.admits(r) {
				return false
			}
			rc.SetWriteDeadline(time.Now().Add(streamFor))
		}
		if !notices.tell(w) {
			return false
		}
		line := ToMessage(&m)
		line.Position = sub.Position()
		if events {
			fmt.Fprintf(w, "id: %s\ndata: ", line.Position)
		}
		if enc.Encode(line) != nil {
			return false
		}
		if events {
			io.WriteString(w, "\n")
		}
		if flushed = sub.Buffered() == 0; flushed && rc.Flush() != nil {
			return false
		}
	}
	return ctx.Err() != nil && r.Context().Err() == nil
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

func querySwitch(r *http.Request, name string) (bool, error) {
	value := r.URL.Query().Get(name)
	on, err := strconv.ParseBool(cmp.Or(value, "false"))
	if err != nil {
		return false, fmt.Errorf("%s is %q; it must be true or false", name, value)
	}
	return on, nil
}

func (s *Server) subscribe(r *http.Request, history bool) (*node.Subscription, error) {
	query := r.URL.Query()
	// A client that reconnects repeats its address, with the first position or the wish for history in it.
	position := cmp.Or(r.Header.Get("Last-Event-ID"), query.Get("after"))
	if position == "" {
		// A client that names an empty position has lost its own.
		return s.node.SubscribeWith(node.SubscribeOptions{Own: true, History: history, Gap: query.Has("after")}), nil
	}
	return s.node.ResumeAll(position)
}
