package mqtt

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"hearsay/peer/mqtt/internal/packet"
	"hearsay/peer/node"
)

// A persistent session is a kept value: its filters, and the position before the oldest message that is not acknowledged. It has no
// queue, since the log of every peer is that.

const (
	sessionTopics = ownLevel + "/session/"
	// maxExpiry is the longest that a session outlasts its connection, in seconds: 90 days, less than a deletion is remembered.
	maxExpiry = 90 * 24 * 60 * 60
)

// session is a connection's part in that.
type session struct {
	persistent bool          // CONNECT gave it an expiry
	resumable  bool          // its feed has a position
	expiry     atomic.Uint32 // seconds

	lock    chan struct{} // is held for a change of the filters, and to write the record
	written string        // the ID of the message with this connection's last record
	closed  bool
	savedAt atomic.Int64 // how long after the start of the connection that was
}

func (s *session) setExpiry(connect *packet.Packet) {
	expiry := min(connect.Properties.Number(packet.SessionExpiry, 0), maxExpiry)
	if connect.Login.Version != packet.V5 && !connect.Login.Clean {
		expiry = maxExpiry
	}
	s.expiry.Store(expiry)
	s.persistent = expiry > 0
}

func (c *client) sessionTopic() string { return sessionTopics + c.hash }

// openSession resumes the client's session or begins one, and reports whether it has resumed.
func (c *client) openSession(l *packet.Login) (present bool, err error) {
	var stored *node.Message
	if l.ClientID != "" {
		stored, err = c.server.value(c.ctx, c.sessionTopic())
	}
	if err != nil && (!l.Clean || c.session.persistent) { // any other client can do without the values
		return false, err
	}
	var r *record
	if stored != nil && !l.Clean {
		if r, err = decodeRecord(stored.Text); err != nil {
			c.refused(refuse(causeUnavailable, 0, "the stored session cannot be read, so a new one begins: %v; are all peers of one release?", err))
		}
	}
	if err := c.openFeed(r); err != nil {
		return false, err
	}
	switch {
	case c.session.persistent:
		err = c.saveSession()
	case stored != nil:
		err = c.writeRecord(c.ctx, node.Post{})
	default:
		err = nil
	}
	return r != nil, err
}

// openFeed begins the feed, where a record says if there is one.
func (c *client) openFeed(r *record) (err error) {
	c.session.resumable = c.session.persistent || r != nil
	options := node.FeedOptions{Resumable: c.session.resumable}
	if r != nil {
		c.restore(r)
		options.Topics = slices.Collect(maps.Keys(c.outbound.filters.byText))
		options.Position = r.Position
	}
	if c.feed, err = c.server.node.Feed(options); err != nil { // the position is damaged
		options.Position = ""
		options.Gap = true
		c.feed, err = c.server.node.Feed(options)
	}
	if err == nil && r != nil && r.Resend {
		return c.resendRetained()
	}
	return err
}

func (c *client) restore(r *record) {
	o := &c.outbound
	barriers := map[int]*barrier{}
	for i, ends := range r.Barriers {
		barriers[i+1] = o.addBarrier(ends)
	}
	for _, saved := range r.Filters {
		if s, refused := subscriptionOf(packet.Filter{Text: saved.Text, Options: saved.Options}, saved.ID); refused == nil {
			s.barrier = barriers[saved.Barrier]
			o.filters.add(s)
			o.countNoLocal(s, 1)
		}
	}
	c.filterCount.Store(int64(len(o.filters.byText)))
	for _, id := range r.Unreleased {
		c.inbound.hold(id, true)
	}
}

// record is the session as it is now. The caller has its lock.
func (c *client) record() *record {
	o := &c.outbound
	o.mu.Lock()
	o.progress = false
	o.mu.Unlock()
	position, atEnd := c.feed.Position()
	o.mu.Lock()
	defer o.mu.Unlock()
	if atEnd {
		o.dropBarriers(len(o.barriers))
	}
	r := &record{
		Format: recordFormat, ClientID: c.id, Since: c.claim.Since, Expiry: c.session.expiry.Load(),
		Position: position, Filters: o.savedFilters(), Resend: o.owesRetained(),
	}
	for _, b := range o.barriers {
		r.Barriers = append(r.Barriers, b.ends)
	}
	return r
}

// savedFilters are sorted, so that they compress well.
func (o *outbound) savedFilters() (list []savedFilter) {
	for text, s := range o.filters.byText {
		list = append(list, savedFilter{text, s.options, s.id, slices.Index(o.barriers, s.barrier) + 1})
	}
	slices.SortFunc(list, func(a, b savedFilter) int { return strings.Compare(a.Text, b.Text) })
	return list
}

// recordHasRoom reports whether the record takes more filters. The caller has the session's lock.
func (c *client) recordHasRoom(added []packet.Filter) bool {
	r := record{Filters: c.outbound.savedFilters()}
	for _, f := range added {
		r.Filters = append(r.Filters, savedFilter{Text: f.Text, Options: f.Options})
	}
	return len(r.pack()) <= filterRoom
}

// saveSession writes the record of a persistent session, and waits for the disk. The caller has the session's lock, or is CONNECT.
func (c *client) saveSession() error {
	if !c.session.persistent {
		return nil
	}
	return c.writeRecord(c.ctx, node.Post{Text: c.record().encode()})
}

// writeRecord sets or deletes the session's value. A connection's first write takes its version from the clock, and later ones only
// replace that. So a half-open connection beyond a partition cannot overwrite the session of a client that has moved.
func (c *client) writeRecord(ctx context.Context, post node.Post) error {
	post.Topic = c.sessionTopic()
	post.Keep = true
	post.Hidden = true
	if !post.Transient {
		post.Copies = min(c.server.node.Copies(), 1) // with more, no client could connect to a lone peer
	}
	post.Replaces = c.session.written
	receipt, err := c.server.post(ctx, post)
	if errors.Is(err, node.ErrReplaced) {
		if c.session.closed || c.hasSuccessor(ctx) {
			c.dismiss(errTakenOver)
			return errTakenOver
		}
		post.Replaces = "" // the value was deleted under a client that is still here
		receipt, err = c.server.post(ctx, post)
	}
	if err != nil {
		return err
	}
	c.session.written = receipt.ID()
	c.session.savedAt.Store(int64(time.Since(c.began)))
	return c.server.node.Await(ctx, receipt)
}

// hasSuccessor reports whether another connection has written the session's value.
func (c *client) hasSuccessor(ctx context.Context) bool {
	stored, _ := c.server.value(ctx, c.sessionTopic()) // the next write fails too
	if stored == nil {
		return false
	}
	r, err := decodeRecord(stored.Text)
	return err != nil || r.Since != c.claim.Since
}

// closeSession writes the last record of the connection, with which the expiry begins.
func (c *client) closeSession() {
	if !c.session.persistent {
		return
	}
	c.session.lock <- struct{}{} // its holder ends with the connection's context
	defer func() { <-c.session.lock }()
	c.session.closed = true
	var post node.Post
	if r := c.record(); r.Expiry > 0 {
		r.Unreleased = c.inbound.safeUnreleased()
		post = node.Post{Text: r.encode(), TTL: time.Duration(r.Expiry) * time.Second}
	}
	ctx, cancel := context.WithTimeout(context.Background(), finishWithin)
	defer cancel()
	if err := c.writeRecord(ctx, post); err != nil && !errors.Is(err, errTakenOver) {
		c.refused(refuse(causeUnavailable, 0, "the session could not be saved, so the client may get messages again: %v", err))
	}
}
