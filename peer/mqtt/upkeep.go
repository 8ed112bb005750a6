package mqtt

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/mqtt/dating"
	"hearsay/internal/core/mqtt/sessions"
	"hearsay/peer/internal/format/parts"
)

const (
	// saveEvery is how often a session's progress is written at most. After a crash its client gets the messages since then again.
	saveEvery = 10 * time.Second
	// saveRate is how many bytes of such records a server writes in a tick. Beyond it the sessions take turns.
	saveRate = 1 << 10
	// passShare of the log's reach is how often a session without progress is written, if it has passed over other topics. A
	// position that stood still would leave the log, and look like a loss once its peer has died.
	passShare = 10
)

// saver keeps the records of connected clients up to date.
type saver struct {
	server *Server
	debt   int // bytes beyond the rate
}

func (v *saver) save() {
	v.debt = max(v.debt-saveRate, 0)
	type dueSession struct {
		client *client
		age    time.Duration
	}
	var due, quiet []dueSession
	passEvery := sync.OnceValue(v.passEvery)
	if v.server.mirrorsDue.Swap(false) {
		v.server.mirrorAll(v.server.ctx)
	}
	for _, c := range v.server.allClients() {
		if !c.accepted.Load() {
			continue
		}
		c.will.refresh()
		if c.session.unmerged.Load() || c.session.unsaved.Load() {
			c.session.refresh(false)
		}
		age := time.Since(c.began) - time.Duration(c.session.savedAt.Load())
		switch {
		case !c.session.persistent || age < saveEvery:
		case c.hasProgress():
			due = append(due, dueSession{c, age})
		case age >= passEvery():
			quiet = append(quiet, dueSession{c, age})
		}
	}
	for _, list := range [][]dueSession{due, quiet} {
		slices.SortFunc(list, func(a, b dueSession) int { return cmp.Compare(b.age, a.age) })
		for i := 0; i < len(list) && v.debt < saveRate; i++ {
			v.debt += list[i].client.session.refresh(true)
		}
	}
}

func (v *saver) passEvery() (period time.Duration) {
	v.server.onLoop(func(now time.Time) { period = v.server.core.Log.Reach(now).Expected / passShare })
	return period
}

// hasProgress does not ask whether the position has moved: records move it too, so sessions would wake each other for ever.
func (c *client) hasProgress() bool {
	c.outbound.mu.Lock()
	defer c.outbound.mu.Unlock()
	return c.outbound.progress
}

// hasPassed reports whether the position is beyond that of the record. The caller has the session's lock.
func (s *session) hasPassed() bool {
	position, _ := s.client.feed.Position()
	return !journal.SamePlace(position, s.position)
}

// refresh merges the session, and writes what has changed. It returns how many bytes that took.
func (s *session) refresh(progress bool) int {
	c := s.client
	if !tryAcquire(s.lock) {
		return 0
	}
	defer func() { <-s.lock }()
	if c.ctx.Err() == nil && s.unmerged.Load() {
		if err := s.merge(); err != nil {
			c.end(refusalOf(err))
		}
	}
	switch {
	case c.ctx.Err() != nil:
	case s.unsaved.Load():
		return s.save(c.ctx, urgently)
	case progress && (c.hasProgress() || s.hasPassed()):
		return s.save(c.ctx, nil)
	case progress:
		s.savedAt.Store(int64(time.Since(c.began)))
	}
	return 0
}

// sweeper deletes the values that nobody else will. It wants two sweeps to agree, since a peer may only be cut off.
type sweeper struct {
	server   *Server
	suspects map[values.Stamp]time.Time // when a sweep first found the value abandoned
}

// abandoned is a value that is deleted if it stays so for its grace.
type abandoned struct {
	topic string
	stamp values.Stamp
	grace time.Duration
}

func (w *sweeper) sweep() {
	s := w.server
	if _, err := s.node.Values(s.ctx, ownLevel); err != nil {
		return // the node reports that it lacks values
	}
	suspects := map[values.Stamp]time.Time{}
	for _, a := range append(s.abandonedParts(), s.abandonedSessions()...) {
		since, known := w.suspects[a.stamp]
		if !known {
			since = time.Now()
		}
		suspects[a.stamp] = since
		if known && time.Since(since) >= a.grace {
			s.deleteValue(s.ctx, a.topic, a.stamp)
		}
	}
	w.suspects = suspects
}

// abandonedParts are those without a head.
func (s *Server) abandonedParts() (list []abandoned) {
	s.onLoop(func(time.Time) {
		for _, v := range s.table.Since(0) {
			if v.Deleted() || !strings.HasPrefix(v.Topic, parts.Topics) {
				continue
			}
			head := s.table.Get(values.Header(v.Headers, headerTopic))
			if head == nil || head.Deleted() || parts.Index(v.Topic) >= parts.ManifestIn(head.Headers).Count {
				list = append(list, abandoned{topic: v.Topic, stamp: v.Stamp})
			}
		}
	})
	return list
}

// abandonedSessions are those whose peer died before it could begin the expiry.
func (s *Server) abandonedSessions() (list []abandoned) {
	const longest = maxExpiry * time.Second
	for _, k := range slices.Concat(s.allSessions()...) {
		if k.ttl > 0 && k.ttl <= longest {
			continue
		}
		r, err := sessions.Decode(k.text)
		if err != nil || s.isConnected(r.ClientID) {
			continue
		}
		a := abandoned{topic: k.topic, stamp: k.stamp}
		if s.core.Log.Instant(s.core.Now())-k.written < longest { // otherwise restarts of all peers could keep it for ever
			a.grace = time.Duration(r.Expiry) * time.Second
		}
		list = append(list, a)
	}
	return list
}

func (s *Server) isConnected(clientID string) bool {
	name := sessions.TokenName(clientID)
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.roster[dating.Hash(name)]) > 0 || s.clients[name] != nil
}
