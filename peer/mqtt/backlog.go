package mqtt

import (
	"context"
	"errors"
	"slices"
	"time"

	"hearsay/internal/core/log/topic"
	"hearsay/internal/core/mqtt/sessions"
	"hearsay/internal/core/mqtt/wills"
	"hearsay/peer/node"
)

// maxOverlap bounds the messages that a client remembers, so as not to get them from two of its feeds. Further ones may come twice.
const maxOverlap = 1024

// backlog delivers a sessions.Backlog, on a goroutine of its own.
type backlog struct {
	id      string
	feed    *node.Feed
	spans   topic.Set[span] // guarded as the client's filters are
	started bool
}

type span struct{ sessions.Span }

func (s span) String() string { return s.Text }

// takeBacklogs makes those of a record the client's. The caller has the session's lock, or is CONNECT.
func (c *client) takeBacklogs(list []sessions.Backlog) error {
	o := &c.outbound
	c.dropBacklogs(func(b *backlog) bool {
		return !slices.ContainsFunc(list, func(saved sessions.Backlog) bool { return saved.ID == b.id })
	})
	for _, saved := range list {
		if slices.ContainsFunc(o.backlogs, func(b *backlog) bool { return b.id == saved.ID }) {
			continue
		}
		b := &backlog{id: saved.ID}
		options := node.FeedOptions{Resumable: true, Position: saved.Position}
		var until sessions.Second
		for _, s := range saved.Spans {
			if o.filters.Get(s.Text) != nil && b.spans.Add(span{s}) {
				options.Topics = append(options.Topics, s.Text)
				until = max(until, s.Until)
			}
		}
		var err error
		if b.feed, err = c.server.openFeed(options); err != nil {
			return err
		}
		o.mu.Lock()
		o.backlogs = append(o.backlogs, b)
		o.overlapUntil = max(o.overlapUntil, until)
		o.mu.Unlock()
	}
	return nil
}

// dropBacklogs ends some. The caller has the session's lock.
func (c *client) dropBacklogs(drop func(*backlog) bool) {
	o := &c.outbound
	var kept []*backlog
	for _, b := range o.backlogs {
		if drop(b) {
			b.feed.Close()
		} else {
			kept = append(kept, b)
		}
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.backlogs = kept
}

// savedBacklogs ends those that are over, and returns the others. The caller has the session's lock.
func (c *client) savedBacklogs() (list []sessions.Backlog) {
	c.dropBacklogs(func(b *backlog) bool {
		saved := sessions.Backlog{ID: b.id}
		saved.Position, saved.Drained = b.feed.Position()
		for _, s := range b.spans.All() {
			saved.Spans = append(saved.Spans, s.Span)
		}
		over := saved.Over(sessions.SecondOf(c.now())) && time.Since(c.began) >= saveEvery // a new peer may yet get history
		if !over {
			list = append(list, saved)
		}
		return over
	})
	return list
}

// startBacklogs follows CONNACK, and each merge.
func (c *client) startBacklogs() {
	o := &c.outbound
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, b := range o.backlogs {
		if !b.started {
			b.started = true
			c.server.wg.Go(func() { (&sender{client: c}).deliverBacklog(b) })
		}
	}
}

func (s *sender) deliverBacklog(b *backlog) {
	var toldMissed, toldGaps uint64
	for s.ctx.Err() == nil {
		wait, cancel := context.WithTimeout(s.ctx, saveEvery) // no message need follow a loss
		batch, err := b.feed.Next(wait)
		cancel()
		if errors.Is(err, node.ErrClosed) {
			return
		}
		if missed, gaps := b.feed.Lost(); missed != toldMissed || gaps != toldGaps {
			s.reportLosses(missed-toldMissed, gaps-toldGaps)
			toldMissed = missed
			toldGaps = gaps
		}
		last := map[string]*node.Message{}
		for i := 0; i < len(batch) && s.ctx.Err() == nil; i++ {
			m := &batch[i]
			var g grant
			if m.Kept || !s.server.isOutdatedWill(m) { // the present value follows a kept one
				g = s.matchBacklog(b, m)
			}
			if g.matches && m.Kept {
				last[m.Topic] = m
			}
			s.send(m, g, b.feed)
			if g.matches && !m.Kept {
				s.noteMarked(m)
			}
		}
		s.restate(last)
		s.out.flush(writeSize)
	}
}

// noteMarked tells the view of a will or a birth that a backlog has brought, so that the truth follows if that is outdated.
// It is dated now, since the answer bears its date and comes by the main feed, whose subscription is younger than the will.
func (s *sender) noteMarked(m *node.Message) {
	if mark, marked := wills.MarkIn(m.Headers); marked {
		s.server.onLoop(func(now time.Time) {
			s.view.viewer.GotMarked(m.Topic, m.ID(), m.Text, mark, now)
			s.server.core.FillAll()
		})
	}
}

func (s *sender) matchBacklog(b *backlog, m *node.Message) (g grant) {
	o := &s.outbound
	o.mu.Lock()
	defer o.mu.Unlock()
	sent := s.sentAt(m)
	o.filters.matching(m.Topic, func(sub *subscription) {
		span := b.spans.Get(sub.String())
		due := span.Text != "" && span.Has(sent) && !m.Transient
		if due && sub.options.QoS() > 0 && !s.isEcho(sub, m) {
			g.add(sub, m)
		}
	})
	g.matches = g.matches && !o.overlaps(m, sent)
	return g
}

// overlaps reports whether another feed of the client has brought a message. The caller has the lock.
func (o *outbound) overlaps(m *node.Message, sent sessions.Second) bool {
	if len(o.backlogs) == 0 || sent > o.overlapUntil || m.Kept || m.Current { // a value must come in its feed's order
		return false
	}
	if o.overlap[m.ID()] {
		return true
	}
	if o.overlap == nil || len(o.overlap) >= maxOverlap {
		o.overlap = map[string]bool{}
	}
	o.overlap[m.ID()] = true
	return false
}

// restate has the present value follow the last one that a backlog has brought of each topic, where they differ.
func (s *sender) restate(last map[string]*node.Message) {
	if len(last) == 0 {
		return
	}
	r := &retained{filters: &s.outbound.filters}
	s.server.onLoop(func(time.Time) {
		for topic, m := range last {
			if present := s.server.presentValue(topic, shownAsValue); present.ID() != m.ID() && len(present.Text)+len(m.Text) > 0 {
				r.values = append(r.values, present)
			}
		}
		s.outbound.mu.Lock() // in this turn, so that they come before any later value
		defer s.outbound.mu.Unlock()
		if err := s.outbound.addRetained(r); err != nil {
			s.end(err)
		}
	})
}
