package consumer

import (
	"context"

	"hearsay/peer/api"
	"hearsay/peer/node"
)

// maxEarly is how many transient messages a prelude keeps. Later ones count as missed.
const maxEarly = 1024

// A prelude is a subscription without a name, which covers the time in which a reader looks up its
// stored progress. That can take seconds, and the reader's own subscription would overwrite the
// progress. The prelude's start is where the reader begins if it starts anew. It also keeps the
// transient messages, which no position brings back.
type prelude struct {
	feed   *api.Feed
	done   chan struct{}
	early  []feedLine // read these only after end
	missed uint64
}

// openPrelude fixes the start of a reader that has yet to look up its progress.
func (c *Consumer) openPrelude(ctx context.Context) (*prelude, error) {
	p := &prelude{done: make(chan struct{})}
	options := node.ListenOptions{Topics: c.cfg.Topics, NoTransient: c.cfg.NoTransient || c.cfg.Span.ToEnd}
	err := c.conn.Retry(ctx, func(peer *api.Client) (err error) {
		p.feed, err = peer.Subscribe(ctx, options)
		return err
	})
	if err != nil {
		return nil, err
	}
	go p.collect()
	return p, nil
}

func (p *prelude) collect() {
	defer close(p.done)
	for line, err := p.feed.Next(); err == nil; line, err = p.feed.Next() {
		switch {
		case line.ID == "" || !line.Transient:
		case len(p.early) == maxEarly:
			p.missed += 1 + line.TransientMissed
		default:
			line.Position = "" // It may lie behind messages that the reader has yet to get.
			p.early = append(p.early, feedLine{Line: line})
		}
	}
}

// end closes the subscription. It does nothing for a nil prelude.
func (p *prelude) end() {
	if p != nil {
		p.feed.Close()
		<-p.done
	}
}

// earlyMessages tracks the messages that a reader has taken over from its prelude.
type earlyMessages struct {
	left int             // how many of them the reader has yet to take; they precede those of its feed
	ids  map[string]bool // the feed may have the last ones too
}

// takeOver ends the prelude, once the reader's own feed is open.
func (c *Consumer) takeOver(p *prelude) {
	if p == nil {
		return
	}
	p.end()
	c.ahead.lines = p.early
	c.transientMissed += p.missed
	c.early = earlyMessages{left: len(p.early), ids: map[string]bool{}}
	for i := range p.early {
		c.early.ids[p.early[i].ID] = true
	}
}

// isRepeat reports whether the feed repeats m. The repeats of kept values are recognized anyway.
func (e *earlyMessages) isRepeat(m *api.Message) bool {
	return e.left == 0 && m.Transient && !m.Kept && e.ids[m.ID]
}
