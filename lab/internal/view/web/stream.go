package web

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"hearsay/lab/internal/control"
	"hearsay/lab/internal/fleet"
)

const (
	// maxStreams is how many pages may look on at the same time. One more takes the place of the page that came first, if
	// that has been there for staysFor: a page that reads comes back by itself, and one that does not must not keep
	// others out. The kernels' buffers are so large that one that does not read is found by no write for minutes. Where
	// all are newer than that the further one is told so.
	maxStreams = 64
	staysFor   = 30 * time.Second
	// writeFor is how long a write to a page may take before it is given up: it comes back by itself.
	writeFor = 10 * time.Second
	// beatEvery is how often something is sent while nothing happens, so that both sides notice a dead connection.
	beatEvery = 5 * time.Second
)

// stream sends what happens: a State, and then Batches, with another State between if a reader is so slow that what it
// needs next is no longer kept. A page that comes back begins with a State too: it may be another lab that answers.
// A BroadcastChoice is sent whenever the peers begin or end flooding.
func (p *page) stream(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	reader := &reader{since: time.Now(), end: cancel}
	if !p.readers.enter(reader) {
		control.Refuse(w, &control.Error{Text: fmt.Sprintf("too many pages are open: %d already", maxStreams), Exit: control.ExitUsage, Status: http.StatusServiceUnavailable})
		return
	}
	defer p.readers.leave(reader)
	s := sender{w: w, rc: http.NewResponseController(w)}
	h := w.Header()
	h.Set("Content-Type", "text/event-stream")
	h.Set("Cache-Control", "no-store")
	h.Set("X-Accel-Buffering", "no")
	seq, behind := uint64(0), true
	told := fleet.Plumtree
	for ctx.Err() == nil {
		if behind {
			state := p.cfg.Watch.State()
			s.event("state", state)
			seq = state.Seq
		}
		now := cmp.Or(p.broadcast(), told)
		if now != told {
			s.event("broadcast", BroadcastChoice{now})
			told = now
		}
		if !s.flush() {
			return
		}
		beat, stop := context.WithTimeout(ctx, beatEvery)
		list, ok, err := p.cfg.Watch.After(beat, seq)
		stop()
		if err != nil {
			s.buf.WriteString("event: beat\ndata: nothing new\n\n")
		}
		behind = !ok
		for _, c := range list {
			s.event("batch", c.JSON)
			seq = c.Seq
		}
	}
}

// readers are the pages that have a stream, the oldest first.
type readers struct {
	stays time.Duration
	mu    sync.Mutex
	list  []*reader
}

type reader struct {
	since time.Time
	end   func()
}

// enter makes room for one more, or reports that there is none.
func (s *readers) enter(r *reader) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.list) >= maxStreams {
		if r.since.Sub(s.list[0].since) < s.stays {
			return false
		}
		s.list[0].end()
		s.list = slices.Delete(s.list, 0, 1)
	}
	s.list = append(s.list, r)
	return true
}

func (s *readers) leave(r *reader) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.list = slices.DeleteFunc(s.list, func(other *reader) bool { return other == r })
}

type sender struct {
	w   http.ResponseWriter
	rc  *http.ResponseController
	buf bytes.Buffer
}

// event adds one. Its data is JSON, which has no line ends.
func (s *sender) event(name string, v any) {
	data, err := json.Marshal(v)
	if err != nil {
		panic("an event cannot be written as JSON: " + err.Error())
	}
	fmt.Fprintf(&s.buf, "event: %s\ndata: %s\n\n", name, data)
}

func (s *sender) flush() bool {
	s.rc.SetWriteDeadline(time.Now().Add(writeFor))
	_, err := s.w.Write(s.buf.Bytes())
	s.buf.Reset()
	return err == nil && s.rc.Flush() == nil
}
