package wills

import (
	"fmt"
	"slices"
	"time"

	"hearsay/internal/core/mqtt/roster"
	"hearsay/internal/core/wire"
)

// These repeat Grace, lingerFor and AbandonAfter, so that the check notices a change of those.
const (
	grace  = 3 * time.Second
	linger = 2 * time.Second
	day    = 24 * time.Hour
)

// judge holds the model to the promises of the manual. It does not look into a board.
type judge struct {
	devices [4]history
	err     error // the first broken promise
}

// history is what has really happened on the topic of a device.
type history struct {
	holders      []wire.ID // the runs that have had a connection of it
	note         string    // the last one since its latest connection began, or empty
	mayCoverNote bool      // a will may be later than the note
	abandoned    bool      // a peer has deleted the record of its latest connection after a day
	latest       uint64    // the number of that connection
}

func (j *judge) fail(format string, args ...any) {
	if j.err == nil {
		j.err = fmt.Errorf(format, args...)
	}
}

func (j *judge) noteConnection(device int, r *Record) {
	h := &j.devices[device]
	*h = history{holders: append(h.holders, r.Peer), latest: r.Since}
}

func (j *judge) noteNote(device int, text string, via wire.ID) {
	h := &j.devices[device]
	h.note = text
	h.mayCoverNote = slices.Contains(h.holders, via)
}

func (m *model) noteSight(p *modelPeer, sight roster.Roster) {
	for since, c := range p.records {
		_, unseen := p.unseenSince[since]
		switch {
		case c.deletes:
		case len(sight[c.record.Client()]) > 0:
			delete(p.unseenSince, since)
		case !unseen:
			p.unseenSince[since] = m.now
		}
	}
}

// dueFor is how long a will has been due at a peer. It is negative before that.
func (m *model) dueFor(p *modelPeer, r *Record) time.Duration {
	since, unseen := p.unseenSince[r.Since]
	if !unseen {
		return -1
	}
	return m.now.Sub(since) - grace - r.Delay
}

// hasNewerValue reports whether a peer has a value that may have been written after a retained will was due. A note that came
// through the will's own peer cannot have been, if that peer is dead.
func hasNewerValue(p *modelPeer, r *Record) bool {
	w := p.values[r.Will.Topic]
	switch {
	case w == nil:
		return false
	case w.mark == Mark{}:
		return w.sent.UnixMilli() > int64(r.Since) && w.via != r.Peer
	}
	return w.mark.Since > r.Since || w.mark == r.WillMark()
}

func (m *model) checkShown(p *modelPeer, e *Entry) {
	c := p.records[e.Since]
	switch {
	case e.Peer == p.id:
		m.fail("%s shows the will of its own client", p.id)
	case m.dueFor(p, &c.record) < 0 && m.now.Sub(p.deletedAt[e.Since]) >= linger:
		m.fail("%s shows the will of %v early", p.id, e.Connection)
	case hasNewerValue(p, &c.record):
		m.fail("%s shows the will of %v over a newer value", p.id, e.Connection)
	}
}

func (m *model) checkAction(p *modelPeer, a *Action, sight roster.Roster) {
	r := &p.records[a.Since].record
	wait := day
	if slices.Contains(p.earlier, r.Peer) {
		wait = 0
	}
	newest, _ := sight.Newest(r.Client())
	switch {
	case newest.Since > r.Since && !a.Publish:
		return
	case m.dueFor(p, r) < wait:
		m.fail("%s gives up %v early", p.id, r.Connection)
	case a.Publish && hasNewerValue(p, r):
		m.fail("%s publishes the will of %v over a newer value", p.id, r.Connection)
	case !a.Publish && !hasNewerValue(p, r) && (r.Will.Keep || wait == 0):
		m.fail("%s drops the will of %v", p.id, r.Connection)
	case a.Publish && !r.Will.Keep && wait > 0:
		m.fail("%s publishes the unretained will of %v after a day", p.id, r.Connection)
	}
	if h := &m.devices[r.Name[0]-'0']; h.latest == r.Since && wait > 0 {
		h.abandoned = true
	}
}

// checkNotLate wants the reader to have each will that is due, and no record to be left after its day.
func (m *model) checkNotLate(p *modelPeer) {
	for since := range p.unseenSince {
		r := &p.records[since].record
		isLatest := since == m.devices[r.Name[0]-'0'].latest
		switch due := m.dueFor(p, r); {
		case due >= day || due >= 0 && slices.Contains(p.earlier, r.Peer):
			m.fail("%s gives up %v late", p.id, r.Connection)
		case due >= 0 && isLatest && !hasNewerValue(p, r) && p.last[r.Will.Topic] != "offline":
			m.fail("%s shows the will of %v late", p.id, r.Connection)
		}
	}
}

// endings lists what a reader may end on for a device.
func (m *model) endings(device int) []string {
	switch h := &m.devices[device]; {
	case h.note != "" && h.mayCoverNote:
		return []string{h.note, "offline"}
	case h.note != "":
		return []string{h.note}
	case m.live[device] != nil:
		return []string{"online"}
	case h.latest == 0:
		return []string{""}
	case h.abandoned && device >= 2: // no peer publishes an unretained will after a day
		return []string{"offline", "online"}
	}
	return []string{"offline"}
}

func (m *model) checkEnd() {
	for _, p := range m.peers {
		for device := range m.live {
			want := m.endings(device)
			if got := p.last[fmt.Sprint(device)]; !p.dead && !slices.Contains(want, got) {
				m.fail("the reader at %s ends on %q for device %d, want one of %q", p.id, got, device, want)
			}
		}
	}
}
