package api

import (
	"cmp"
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
	select {
	case s.streams <- struct{}{}:
		defer func() { <-s.streams }()
	default:
		fail(w, http.StatusServiceUnavailable, fmt.Sprintf("%d clients read the messages already", maxStreams))
		return
	}
	history, err := strconv.ParseBool(cmp.Or(r.URL.Query().Get("history"), "false"))
	if err != nil {
		fail(w, http.StatusBadRequest, fmt.Sprintf("history is %q; it must be true or false", r.URL.Query().Get("history")))
		return
	}
	// A client that reconnects repeats its address, with the first position or the wish for history in it.
	sub, err := s.subscribe(cmp.Or(r.Header.Get("Last-Event-ID"), r.URL.Query().Get("after")), history)
	if err != nil {
		fail(w, http.StatusBadRequest, err.Error()+"; without a position the stream begins with what is said from now on")
		return
	}
	defer sub.Close()
	rc := http.NewResponseController(w)
	rc.SetReadDeadline(time.Time{}) // the stream outlives the time for a request
	rc.SetWriteDeadline(time.Now().Add(streamFor))
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("Last-Event-ID", sub.Position())
	events := strings.Contains(r.Header.Get("Accept"), "text/event-stream")
	if events {
		w.Header().Set("Content-Type", "text/event-stream")
		fmt.Fprintf(w, "id: %s\n\n", sub.Position())
	} else {
		w.Header().Set("Content-Type", "application/x-ndjson")
		w.WriteHeader(http.StatusOK)
	}
	rc.Flush()
	enc := NewEncoder(w)
	flushed := true
	for m := range sub.All(r.Context()) {
		if flushed {
			if !s.admits(r) {
				return
			}
			rc.SetWriteDeadline(time.Now().Add(streamFor))
		}
		line := ToMessage(&m)
		line.Position = sub.Position()
		if events {
			fmt.Fprintf(w, "id: %s\ndata: ", line.Position)
		}
		if enc.Encode(line) != nil {
			return
		}
		if events {
			io.WriteString(w, "\n")
		}
		if flushed = sub.Buffered() == 0; flushed && rc.Flush() != nil {
			return
		}
	}
}

func (s *Server) subscribe(position string, history bool) (*node.Subscription, error) {
	if position == "" {
		return s.node.SubscribeWith(node.SubscribeOptions{Own: true, History: history}), nil
	}
	return s.node.ResumeAll(position)
}
