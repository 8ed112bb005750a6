package mqtt

import (
	"cmp"
	"slices"
	"time"

	"hearsay/peer/internal/parts"
	"hearsay/peer/node"
)

const (
	// saveEvery is how often a session's progress is written at most. After a crash its client gets the messages since then again.
	saveEvery = 10 * time.Second
	// saveRate is how many bytes of such records a server writes in a tick. Beyond it the sessions take turns.
	saveRate = 1 << 10
)

// saver writes the progress of connected sessions, as transient values, which cost no disk and evict no message.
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
	var due []dueSession
	for _, c := range v.server.allClients() {
		age := time.Since(c.began) - time.Duration(c.session.savedAt.Load())
		if c.accepted.Load() && c.session.persistent && age >= saveEvery && c.hasProgress() {
			due = append(due, dueSession{c, age})
		}
	}
	slices.SortFunc(due, func(a, b dueSession) int { return cmp.Compare(b.age, a.age) })
	for i := 0; i < len(due) && v.debt < saveRate; i++ {
		v.debt += due[i].client.saveProgress()
	}
}

// hasProgress does not ask whether the position has moved: records move it too, so sessions would wake each other for ever.
func (c *client) hasProgress() bool {
	c.outbound.mu.Lock()
	defer c.outbound.mu.Unlock()
	return c.outbound.progress
}

// saveProgress returns how many bytes it has written.
func (c *client) saveProgress() int {
	select {
	case c.session.lock <- struct{}{}:
	default:
		return 0 // the holder writes a record
	}
	defer func() { <-c.session.lock }()
	if c.ctx.Err() != nil {
		return 0
	}
	text := c.record().encode()
	if err := c.writeRecord(c.ctx, node.Post{Text: text, Transient: true}); err != nil && c.ctx.Err() == nil {
		c.refused(refusalOf(err))
	}
	return len(text)
}

// sweeper deletes the values that nobody else will. It wants two sweeps to agree, since a peer may only be cut off.
type sweeper struct {
	server   *Server
	suspects map[string]time.Time // by message ID: when a sweep first found the value abandoned
}

func (w *sweeper) sweep() {
	s := w.server
	values, err := s.node.Values(s.ctx, sessionTopics+"+", parts.Topics+"+/+")
	if err != nil {
		return // the node reports that it lacks values
	}
	suspects := map[string]time.Time{}
	for i := range values {
		m := &values[i]
		grace, abandoned := s.isAbandoned(m)
		if !abandoned {
			continue
		}
		since, known := w.suspects[m.ID()]
		if !known {
			since = time.Now()
		}
		suspects[m.ID()] = since
		if known && time.Since(since) >= grace {
			s.deleteValue(s.ctx, m)
		}
	}
	w.suspects = suspects
}

// isAbandoned finds a part without a head, and a session whose peer died before it could begin the expiry. The grace is how long
// that must last.
func (s *Server) isAbandoned(m *node.Message) (grace time.Duration, abandoned bool) {
	if topic := header(m, headerTopic); topic != "" {
		head, err := s.value(s.ctx, topic)
		return 0, err == nil && (head == nil || parts.Index(m.Topic) >= parts.ManifestIn(head.Headers).Count)
	}
	if m.TTL > 0 {
		return 0, false
	}
	r, err := decodeRecord(m.Text)
	if err != nil {
		return 0, false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	newest, _ := s.roster.Newest(tokenName(r.ClientID))
	if time.Since(m.Published) < maxExpiry*time.Second { // otherwise restarts of all peers could keep it for ever
		grace = time.Duration(r.Expiry) * time.Second
	}
	return grace, newest.Name == "" && s.clients[tokenName(r.ClientID)] == nil
}
