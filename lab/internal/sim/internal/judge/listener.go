package judge

import (
	"fmt"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"
)

// Listener records what a reader of transient messages with a filter has received. Behind a narrow line, its peer gets
// only the messages that its readers want. Each match must then still arrive, or be counted as missed.
type Listener struct {
	host   *Host
	filter wire.Filter
	since  time.Duration
	last   map[*chatter]uint64
	heard  map[*chatter]map[uint64]bool
}

// NewListener returns the record of a reader that starts now.
func (h *Host) NewListener(filter wire.Filter) *Listener {
	return &Listener{host: h, filter: filter, since: h.w.now, last: map[*chatter]uint64{}, heard: map[*chatter]map[uint64]bool{}}
}

// NoteRead checks a transient message that the reader has received, and returns how long that took.
func (r *Listener) NoteRead(m *journal.Message) (delay time.Duration) {
	h, w := r.host, r.host.w
	c := w.transient.chatterOf(m.Origin)
	switch {
	case c == nil || m.Seq > uint64(len(c.messages)) || c.messages[m.Seq-1].text != string(m.Text) || !r.filter.Match(m.Topic):
		w.violateAt(h, nil, 0, "unexpected", fmt.Sprintf("%s delivered the transient message %s, which no peer published for that reader", h.Name, m.ID()))
		return 0
	case m.Seq <= r.last[c]:
		w.violateAt(h, nil, 0, "order", fmt.Sprintf("%s delivered transient number %d of %s after number %d", h.Name, m.Seq, c.host.Name, r.last[c]))
	case r.heard[c] == nil:
		r.heard[c] = map[uint64]bool{}
	}
	r.last[c] = m.Seq
	r.heard[c][m.Seq] = true
	return w.now - c.messages[m.Seq-1].at
}

// Skipped returns a violation if the reader lacks more of the matches that were published since its start than it was
// told of. Call it once all messages have had time to arrive.
func (r *Listener) Skipped(told uint64) *Violation {
	var lacks uint64
	var first string
	for _, c := range r.host.w.transient.chatters {
		for i, m := range c.messages {
			if m.at <= r.since || m.ttl > 0 || m.kept || !r.filter.Match(m.topic) || r.heard[c][uint64(i+1)] {
				continue
			}
			if lacks++; lacks == 1 {
				first = fmt.Sprintf("number %d of %s, published at %v", i+1, c.host.Name, m.at)
			}
		}
	}
	if lacks <= told {
		return nil
	}
	what := fmt.Sprintf("a reader of %s at %s lacks %d transient messages, and was told of %d; the first is %s", r.filter, r.host.Name, lacks, told, first)
	return &Violation{Rule: "skipped", Host: r.host, What: what}
}
