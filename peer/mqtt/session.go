package mqtt

import (
	"slices"
	"sync/atomic"
	"time"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/core/mqtt/sessions"
	"hearsay/internal/core/wire"
	"hearsay/peer/node"
)

// A persistent session is a kept value: its filters, and the position before the oldest message that is not acknowledged. It has no
// queue, since the log of every peer is that. This file opens and merges it, by the rules of package sessions.

// maxExpiry is the longest that a session outlasts its connection, in seconds: 90 days, less than a deletion is remembered.
const maxExpiry = 90 * 24 * 60 * 60

// session is a connection's part in that.
type session struct {
	client *client

	persistent bool          // CONNECT gave it an expiry
	resumable  bool          // its feed has a position
	siteSince  uint64        // of its record
	expiry     atomic.Uint32 // seconds
	savedAt    atomic.Int64  // how long after the start of the connection its record was written, or found up to date
	unsaved    atomic.Bool   // more than the position has changed since
	unmerged   atomic.Bool   // another peer has changed one of the client's records

	lock     chan struct{} // is held for a change of the filters, to write the record, and for what follows
	closed   bool
	position string // in its record
	floor    uint64
	removed  []sessions.Removal
	absorbed []storedSession // to be deleted once this connection's record is written
	room     int             // bytes of filters that the record is known to take
	saveDue  bool            // a timer is about to write it
}

func (s *session) init(c *client) {
	s.client = c
	s.lock = make(chan struct{}, 1)
}

func (s *session) setExpiry(connect *packet.Packet) {
	expiry := min(connect.Properties.Number(packet.SessionExpiry, 0), maxExpiry)
	if connect.Login.Version != packet.V5 && !connect.Login.Clean {
		expiry = maxExpiry
	}
	s.expiry.Store(expiry)
	s.persistent = expiry > 0
}

func (s *session) topic() string {
	return sessions.Topics + s.client.hash + "/" + string(s.client.connection.Peer)
}

// now is the connection's clock, in microseconds. Only ages move it.
func (c *client) now() uint64 {
	return c.connection.Since + uint64(c.server.core.Now().Sub(c.opened).Microseconds())
}

// sentAt is when a message was published, by that clock.
func (c *client) sentAt(m *node.Message) sessions.Second {
	return sessions.Second((int64(c.connection.Since) - ageOf(m, c.opened).Microseconds()) / 1e6)
}

// ageOf is that of a message at a time of the node's clock.
func ageOf(m *node.Message, at time.Time) time.Duration { return m.TTL - m.TimeLeft(at) }

func (s *session) stored() (list []storedSession) {
	c := s.client
	c.server.onLoop(func(now time.Time) {
		c.server.followRecords(now)
		s.unmerged.Store(false)
		list = c.server.storedSessions(c.hash)
	})
	return list
}

// decode returns a record by the connection's clock, or nil.
func (s *session) decode(k storedSession) *sessions.Record {
	c := s.client
	r, err := sessions.Decode(k.text)
	if err != nil {
		c.refused(refuse(causeUnavailable, 0, "a stored session cannot be read, and is dropped: %v; are all peers of one release?", err))
		return nil
	}
	r.Rebase(int64(c.connection.Since)+(k.written-c.writer.Began).Microseconds(), k.written >= 0)
	return r
}

// open resumes the client's session or begins one, and reports whether it has resumed.
func (s *session) open(l *packet.Login) (present bool, err error) {
	c := s.client
	var records []*sessions.Record
	s.absorbed = s.stored()
	for _, k := range s.absorbed {
		if r := s.decode(k); r != nil && !l.Clean {
			records = append(records, r)
		}
	}
	if l.Clean {
		s.floor = c.connection.Since
	}
	r := sessions.Merge(records, c.now())
	s.claimForSite(r)
	if err := c.openFeed(r); err != nil {
		return false, err
	}
	s.save(c.ctx, urgently)
	return r != nil, nil
}

// openFeed begins the feed, where a record says if there is one.
func (c *client) openFeed(r *sessions.Record) (err error) {
	s := c.server
	o := &c.outbound
	c.session.resumable = c.session.persistent || r != nil
	options := node.FeedOptions{Resumable: c.session.resumable}
	if r != nil {
		if s.filterBytes.Load() > 2*maxFilterBytes {
			return errFilterMemory
		}
		for _, ends := range r.Barriers {
			o.addBarrier(ends)
		}
		c.takeFilters(r)
		options.Position = r.Position
		options.Topics = append(textsOf(o.filters.All()), o.takeFlights(r)...)
		c.acks.inherit(r.Received, c.connection.Peer)
	}
	if c.feed, err = s.openFeed(options); err != nil {
		return err
	}
	err = s.core.Call(c.ctx, func(time.Time) {
		c.openView(r)
		if r != nil {
			o.endsAtConnect = s.core.Log.Ends()
		}
	})
	if err != nil || r == nil {
		return err
	}
	return c.takeDue(r)
}

// openFeed begins a feed. With a damaged position it begins now, after a gap.
func (s *Server) openFeed(options node.FeedOptions) (*node.Feed, error) {
	if feed, err := s.node.Feed(options); err == nil {
		return feed, nil
	}
	options.Position = ""
	options.Gap = true
	return s.node.Feed(options)
}

// takeFilters makes a record's filters the client's, and returns the difference.
func (c *client) takeFilters(r *sessions.Record) (added, removed []wire.Filter) {
	c.session.floor = r.Floor
	c.session.removed = r.Removed
	c.session.room = 0
	o := &c.outbound
	o.mu.Lock()
	defer o.mu.Unlock()
	kept := map[string]bool{}
	for _, f := range r.Filters {
		s, refused := subscriptionOf(packet.Filter{Text: f.Text, Options: packet.Options(f.Options)}, f.ID)
		if refused != nil {
			continue
		}
		kept[f.Text] = true
		s.Grant = f.Grant
		s.merged = f.Merged
		if f.Barrier > 0 && f.Barrier <= len(o.barriers) {
			s.barrier = o.barriers[f.Barrier-1]
		}
		if !f.Queues() {
			s.Began = max(s.Began, sessions.SecondOf(c.connection.Since))
		}
		if c.putFilter(s) == s {
			added = append(added, s.filter)
		}
	}
	for _, s := range slices.Backward(slices.Clone(o.filters.All())) {
		if !kept[s.String()] {
			c.dropFilter(s)
			removed = append(removed, s.filter)
		}
	}
	return added, removed
}

// takeDue has the client get what a record says it is due beside its feed.
func (c *client) takeDue(r *sessions.Record) error {
	if r.Gap {
		c.server.counts.missed.Add(1)
		c.refused(refuse(causeMissed, 0, "a session was merged too often while its messages waited, and may have missed some: mend the network"))
	}
	if err := c.takeBacklogs(r.Backlogs); err != nil || !r.Resend {
		return err
	}
	return c.resendRetained()
}

// merge takes the records that have come since CONNECT. The caller has the session's lock.
func (s *session) merge() error {
	c := s.client
	var others []*sessions.Record
	stored := s.stored()
	isOwn := func(k storedSession) bool { return k.topic == s.topic() }
	if !slices.ContainsFunc(stored, isOwn) { // it was deleted under a client that is still here
		s.unsaved.Store(true)
	}
	var absorbed []storedSession
	for _, k := range slices.DeleteFunc(stored, isOwn) {
		r := s.decode(k)
		switch {
		case r == nil || r.Mirror:
			continue
		case r.Since > c.connection.Since && k.written > c.writer.Began:
			return errTakenOver
		case s.floor != c.connection.Since:
			others = append(others, r)
		}
		absorbed = append(absorbed, k)
		s.unsaved.Store(true)
	}
	if len(others) > 0 {
		if err := s.absorb(others); err != nil {
			return err
		}
	}
	s.absorbed = absorbed
	return nil
}

func (s *session) absorb(others []*sessions.Record) error {
	c := s.client
	own := s.record()
	own.Resend = false
	for _, r := range others {
		own.Absorb(r, c.now())
	}
	c.refilter(c.takeFilters(own))
	c.server.onLoop(func(time.Time) { c.recallShown(own) })
	defer c.startBacklogs()
	c.shares.update()
	return c.takeDue(own)
}
