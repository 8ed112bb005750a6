package api

import (
	"io"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/peer/node"
)

// progressEvery is how soon a stream reports that its position has moved past messages that it does not deliver. The
// interval is well below the shortest retention.
const progressEvery = 200 * time.Millisecond

// progress sends position updates to a client of GET /subscribe. Without them, the reader of a rarely used topic would
// resume from a position whose messages expired long ago. A nil progress writes nothing. A failed write makes the stream's
// next flush fail.
type progress struct {
	sub     *node.Subscription
	form    positionForm
	events  bool   // the stream is server-sent events
	told    string // told is the last position sent to the client.
	opening bool   // the client waits for the end of the current values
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

// tellLive writes the "live" notice once, when the client has all current values. It reports whether it wrote the notice.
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

// liveNotice marks the end of the current values in a stream.
type liveNotice struct {
	Live      bool   `json:"live"`
	Alone     bool   `json:"alone,omitempty"`
	Forgotten string `json:"forgotten,omitempty"`
}
