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
func (c *client) record() *sessions.Record {
	o := &c.outbound
	o.mu.Lock()
	o.progress = false
	o.mu.Unlock()
	position, atEnd := c.feed.Position()
	r := &sessions.Record{
		ClientID: c.id, Since: c.connection.Since, Expiry: c.session.expiry.Load(), Position: position, Closed: c.session.closed,
		Floor: c.session.floor, Removed: c.session.removed, Backlogs: c.savedBacklogs(), Written: c.now(),
		Site: c.connection.Site, SiteSince: c.session.siteSince, SiteReader: o.farEnd.lineage(),
	}
	r.Shown, r.Values = c.savedView()
	o.mu.Lock()
	defer o.mu.Unlock()
	r.Resend = o.owesRetained()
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
		r.Received = c.inbound.savedReceived()
	}
	return r
}

func (c *client) savedView() (text []byte, had *sessions.Watermarks) {
	s := c.server
	var shown []wills.Shown
	s.onLoop(func(now time.Time) {
		s.followRecords(now)
		s.core.WithReader(c.feed, func(r *readers.Reader) {
			if r.Settle() {
				c.view.viewer.Confirm()
			}
			had = c.view.present.save(r, &s.records.values)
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

// recordHasRoom reports whether the record takes more filters. The caller has the session's lock.
func (c *client) recordHasRoom(added []packet.Filter) bool {
	for _, f := range added {
		c.session.room -= filterOverhead + len(f.Text)
	}
	if c.session.room >= 0 {
		return true
	}
	r := sessions.Record{Filters: c.outbound.savedFilters()}
	for _, f := range added {
		r.Filters = append(r.Filters, sessions.Filter{Text: f.Text, Options: byte(f.Options)})
	}
	for i := range r.Filters {
		r.Filters[i].Grant = sessions.Grant{} // a record can do without
	}
	c.session.room = sessions.FilterRoom - len(r.Encode())
	return c.session.room >= 0
}

// saveFilters follows a change of them. The caller has the session's lock.
func (c *client) saveFilters() {
	switch {
	case !c.session.persistent || c.session.saveDue:
	case c.outbound.filters.Len() <= fewFilters:
		c.saveSession(c.ctx, urgently)
	default:
		c.session.saveDue = true
		c.server.wg.Go(func() {
			if !sleep(c.ctx, gatherFor) || acquire(c.ctx, c.session.lock) != nil {
				return // the closing record has them
			}
			defer func() { <-c.session.lock }()
			c.session.saveDue = false
			if !c.session.closed {
				c.saveSession(c.ctx, urgently)
			}
		})
	}
}

// saveSession writes the record of a persistent session, and then deletes those that it replaces. It returns the record's size.
// After an error the client stays, and the next tick tries again. The caller has the session's lock, or is CONNECT.
func (c *client) saveSession(ctx context.Context, headers []node.Header) (size int) {
	s := c.server
	c.session.unsaved.Store(false)
	if c.session.expiry.Load() == 0 {
		c.deleteAbsorbed(ctx)
		return 0
	}
	r := c.record()
	w := s.recordOf(c.sessionTopic(), r.Encode())
	w.Headers = append(slices.Clip(headers), node.Header{Key: headerClock, Value: strconv.FormatUint(r.Written, 10)})
	w.TTL = wire.MaxTTL // only with a time to live does a stalled link count toward its age
	if r.Closed {
		w.TTL = time.Duration(r.Expiry) * time.Second
	}
	if _, err := s.post(ctx, w); err != nil {
		c.session.unsaved.Store(true)
		if c.ctx.Err() == nil || r.Closed {
			c.refused(refuse(refusalOf(err).cause, 0, "a session is not saved, so its client may lose filters, or get messages again: %v", err))
		}
		return 0
	}
	c.session.position = r.Position
	c.session.savedAt.Store(int64(time.Since(c.began)))
	c.deleteAbsorbed(ctx)
	if s.seesOlder() {
		s.mirror(ctx, r, w.TTL)
	}
	return len(w.Text)
}

func (c *client) deleteAbsorbed(ctx context.Context) {
	for _, k := range c.session.absorbed {
		c.server.deleteValue(ctx, k.topic, k.stamp)
	}
	c.session.absorbed = nil
}

// closeSession writes the last record of the connection, with which the expiry begins.
func (c *client) closeSession() {
	c.session.lock <- struct{}{} // its holder ends with the connection's context
	defer func() { <-c.session.lock }()
	c.session.closed = true
	if !c.session.persistent {
		return
	}
	if c.session.expiry.Load() == 0 { // DISCONNECT has ended the session
		c.session.absorbed = c.storedSessions()
	}
	c.secureReceived()
	ctx, cancel := context.WithTimeout(context.Background(), finishWithin)
	defer cancel()
	c.saveSession(ctx, urgently)
}
