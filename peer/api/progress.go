package api

import (
	"io"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/peer/node"
)

// progressEvery is how soon a stream sends a new position (offset) after it has skipped messages
// that its filters do not match. The interval is far shorter than any retention time, so the
// client's last position does not expire.
const progressEvery = 200 * time.Millisecond

// progress sends position (offset) updates to a client of GET /subscribe. Without them, the client
// of a quiet topic would know only the position of its last message. That position may have left
// the log long ago, so resuming from it would look like a loss.
//
// A nil progress writes nothing. A failed write makes the stream's next flush fail.
type progress struct {
	sub     *node.Subscription
	form    positionForm
	events  bool   // the stream is server-sent events
	told    string // told is the last position sent to the client.
	opening bool   // the initial snapshot of kept values is still being sent
}

// sent notes the position of a message that the client was sent.
func (p *progress) sent(position string) {
	if p != nil {
		p.told = position
	}
}

// tellPosition writes the position if it has moved.
func (p *progress) tellPosition(w io.Writer) {
	if p == nil {
		return
	}
	position := p.sub.Position()
	if journal.SamePlace(position, p.told) {
		return
	}
	p.told = position
	p.form.write(w, position)
}

// tellLive writes the "live" notice, which marks the end of the initial snapshot of kept values. It
// does so once, when that snapshot is complete, and reports whether this call wrote the notice.
func (p *progress) tellLive(w io.Writer) bool {
	if p == nil || !p.opening || p.sub.Opening() {
		return false
	}
	p.opening = false
	if p.events {
		_, _ = io.WriteString(w, "event: live\ndata: ")
	}
	_ = NewEncoder(w).Encode(liveNotice{Live: true, Alone: p.sub.Alone(), Forgotten: p.sub.Forgotten()})
	if p.events {
		_, _ = io.WriteString(w, "\n")
	}
	return true
}

// liveNotice is the line that separates a stream's initial snapshot of kept values from the updates
// that follow.
type liveNotice struct {
	Live      bool   `json:"live"`
	Alone     bool   `json:"alone,omitempty"`
	Forgotten string `json:"forgotten,omitempty"`
}
