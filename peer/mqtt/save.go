package mqtt

import (
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"time"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/core/mqtt/sessions"
	"hearsay/internal/core/mqtt/wills"
	"hearsay/internal/core/read/readers"
	"hearsay/internal/core/wire"
	"hearsay/peer/node"
)

const (
	// A session of up to fewFilters is written at each change. A larger one gathers its changes for gatherFor, since a hub
	// subscribes to its devices one by one.
	fewFilters = 16
	gatherFor  = 200 * time.Millisecond
	// filterOverhead is more than a filter takes in a record beside its text.
	filterOverhead = 128
)

// record is the session as it is now. The caller has its lock.
func (s *session) record() *sessions.Record {
	c := s.client
	o := &c.outbound
	o.mu.Lock()
	o.progress = false
	o.mu.Unlock()
	position, atEnd := c.feed.Position()
	r := &sessions.Record{
		ClientID: c.id, Since: c.connection.Since, Expiry: s.expiry.Load(), Position: position, Closed: s.closed,
		Floor: s.floor, Removed: s.removed, Backlogs: c.savedBacklogs(), Written: c.now(),
		Site: c.connection.Site, SiteSince: s.siteSince, SiteReader: o.farEnd.lineage(),
	}
	r.Shown, r.Values = s.savedView()
	o.mu.Lock()
	defer o.mu.Unlock()
	r.Resend = o.hasRetainedPending()
	if atEnd {
		o.dropBarriers(len(o.barriers))
	}
	if atEnd && !r.Resend {
		o.unfinished = nil
	}
	r.Filters = o.savedFilters()
	for _, b := range o.barriers {
		r.Barriers = append(r.Barriers, b.ends)
	}
	if r.Closed {
		r.InFlight = o.savedFlights()
		r.LastID = o.lastID
		r.Received = c.acks.savedReceived()
	}
	return r
}

func (s *session) savedView() (text []byte, had *sessions.Watermarks) {
	c := s.client
	var shown []wills.Shown
	c.server.onLoop(func(now time.Time) {
		c.server.followRecords(now)
		c.server.core.WithReader(c.feed, func(r *readers.Reader) {
			if r.Settle() {
				c.view.viewer.Confirm()
			}
			had = c.view.present.save(r, &c.server.records.values)
		})
		shown = c.view.viewer.Save()
	})
	if len(shown) > 0 {
		text, _ = json.Marshal(shown) // it has only strings and numbers
	}
	return text, had
}

func (o *outbound) savedFilters() (list []sessions.Filter) {
	for _, s := range o.filters.All() {
		barrier := slices.Index(o.barriers, s.barrier) + 1
		list = append(list, sessions.Filter{Text: s.String(), Options: byte(s.options), ID: s.id, Barrier: barrier, Merged: s.merged, Grant: s.Grant})
	}
	return list
}

// hasRoom reports whether the record takes more filters. The caller has the session's lock.
func (s *session) hasRoom(added []packet.Filter) bool {
	for _, f := range added {
		s.room -= filterOverhead + len(f.Text)
	}
	if s.room >= 0 {
		return true
	}
	r := sessions.Record{Filters: s.client.outbound.savedFilters()}
	for _, f := range added {
		r.Filters = append(r.Filters, sessions.Filter{Text: f.Text, Options: byte(f.Options)})
	}
	for i := range r.Filters {
		r.Filters[i].Grant = sessions.Grant{} // a record can do without
	}
	s.room = sessions.FilterRoom - len(r.Encode())
	return s.room >= 0
}

// saveFilters follows a change of them. The caller has the session's lock.
func (s *session) saveFilters() {
	c := s.client
	switch {
	case !s.persistent || s.saveDue:
	case c.outbound.filters.Len() <= fewFilters:
		s.save(c.ctx, urgently)
	default:
		s.saveDue = true
		c.server.wg.Go(func() {
			if !sleep(c.ctx, gatherFor) || acquire(c.ctx, s.lock) != nil {
				return // the closing record has them
			}
			defer func() { <-s.lock }()
			s.saveDue = false
			if !s.closed {
				s.save(c.ctx, urgently)
			}
		})
	}
}

// save writes the record of a persistent session, and then deletes those that it replaces. It returns the record's size.
// After an error the client stays, and the next tick tries again. The caller has the session's lock, or is CONNECT.
func (s *session) save(ctx context.Context, headers []node.Header) (size int) {
	c := s.client
	s.unsaved.Store(false)
	if s.expiry.Load() == 0 {
		s.deleteAbsorbed(ctx)
		return 0
	}
	r := s.record()
	w := c.server.recordOf(s.topic(), r.Encode())
	w.Headers = append(slices.Clip(headers), node.Header{Key: headerClock, Value: strconv.FormatUint(r.Written, 10)})
	w.TTL = wire.MaxTTL // only with a time to live does a stalled link count toward its age
	if r.Closed {
		w.TTL = time.Duration(r.Expiry) * time.Second
	}
	if _, err := c.server.post(ctx, w); err != nil {
		s.unsaved.Store(true)
		if c.ctx.Err() == nil || r.Closed {
			c.refused(refuse(refusalOf(err).cause, 0, "a session is not saved, so its client may lose filters, or get messages again: %v", err))
		}
		return 0
	}
	s.position = r.Position
	s.savedAt.Store(int64(time.Since(c.began)))
	s.deleteAbsorbed(ctx)
	if c.server.seesOlder() {
		c.server.mirror(ctx, r, w.TTL)
	}
	return len(w.Text)
}

func (s *session) deleteAbsorbed(ctx context.Context) {
	for _, k := range s.absorbed {
		s.client.server.deleteValue(ctx, k.topic, k.stamp)
	}
	s.absorbed = nil
}

// close writes the last record of the connection, with which the expiry begins.
func (s *session) close() {
	s.lock <- struct{}{} // its holder ends with the connection's context
	defer func() { <-s.lock }()
	s.closed = true
	if !s.persistent {
		return
	}
	if s.expiry.Load() == 0 { // DISCONNECT has ended the session
		s.absorbed = s.stored()
	}
	s.client.acks.secureReceived()
	ctx, cancel := context.WithTimeout(context.Background(), finishWithin)
	defer cancel()
	s.save(ctx, urgently)
}
