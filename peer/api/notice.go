package api

import (
	"context"
	"io"
	"net/http"
	"time"

	"hearsay/peer/node"
)

// notice is a line of GET /messages?notices=true that tells of a loss, without waiting for a message.
type notice struct {
	Missed uint64 `json:"missed,omitempty"` // since the last notice
	Gap    bool   `json:"gap,omitempty"`
}

// notifier writes the notices of one stream. Nil writes none.
type notifier struct {
	sub    *node.Subscription
	events bool   // the stream is server-sent events
	missed uint64 // as much of the subscription's as notices have told
	gaps   uint64 // likewise
	state  stateTeller

	sharesName bool // as the client knows it
}

// writeNotice writes a line, or an event of this name. A write that fails makes the next flush fail.
func writeNotice[T notice | windowNotice | stateNotice | sharedNameNotice](w io.Writer, events bool, name string, line T) {
	if events {
		_, _ = io.WriteString(w, "event: "+name+"\ndata: ")
	}
	_ = NewEncoder(w).Encode(line)
	if events {
		_, _ = io.WriteString(w, "\n")
	}
}

// tell writes a notice if there is a new loss, and reports whether the stream goes on.
func (n *notifier) tell(w http.ResponseWriter) bool {
	if n == nil {
		return true
	}
	gaps := n.sub.Gaps()
	news := notice{Missed: n.sub.Missed() - n.missed, Gap: gaps > n.gaps}
	if news == (notice{}) {
		return true
	}
	n.missed += news.Missed
	n.gaps = gaps
	rc := http.NewResponseController(w)
	_ = rc.SetWriteDeadline(time.Now().Add(streamFor))
	writeNotice(w, n.events, "loss", news)
	return rc.Flush() == nil
}

// untilLoss returns a context that also ends at the next loss, or change of the peer's state. Once stop has returned, a later call sees all further losses.
func (n *notifier) untilLoss(parent context.Context) (ctx context.Context, stop func()) {
	if n == nil {
		return parent, func() {}
	}
	ctx, cancel := context.WithCancel(parent)
	done := make(chan struct{})
	go func() {
		defer close(done)
		select {
		case <-n.sub.Losses():
			cancel()
		case state, open := <-n.state.changes:
			n.state.received(state, open)
			cancel()
		case <-ctx.Done():
		}
	}()
	return ctx, func() {
		cancel()
		<-done
	}
}
