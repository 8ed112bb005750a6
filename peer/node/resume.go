package node

import (
	"context"
	"slices"
	"time"

	"hearsay/peer/journal"
)

// Position says how far the subscription has been read: behind the last message that All or Next has given. Resume goes
// on from there. It is an opaque text that is safe in a URL, and grows with the number of publishers that spoke lately:
// about 15 bytes for each, and 12 KiB at most. One goroutine at a time may call it, or Next.
func (s *Subscription) Position() string {
	if s.position == nil {
		s.locate()
	}
	s.note()
	s.mu.Lock()
	if s.given == len(s.lent) && len(s.queue) == 0 {
		s.position.Apply(s.checkpoint)
	}
	s.mu.Unlock()
	s.position.Stamp(s.node.clock.now())
	return s.position.String()
}

// note moves the position behind what the reader has.
func (s *Subscription) note() {
	for ; s.position != nil && s.noted < s.given; s.noted++ {
		s.position.Advance(&s.lent[s.noted])
	}
}

// locate finds the position of a subscription that had none: where it is in the log, less what was not read yet.
func (s *Subscription) locate() {
	find := func(time.Time) {
		s.mu.Lock()
		defer s.mu.Unlock()
		p := s.node.mesh.Log().Position(&s.reader, slices.Concat(s.lent[s.given:], s.queue)...)
		s.position, s.noted = &p, s.given
	}
	if s.node.call(context.Background(), find) != nil { // there is no loop any more
		s.node.after.Lock()
		defer s.node.after.Unlock()
		find(time.Now())
	}
}

// Resume begins a subscription to what other peers say, behind a position: that of an earlier subscription, at this node
// or another one of the mesh. Each message since then comes once and in order, as far as any peer still keeps it.
// Message.Missed and Message.Gap say where some are missing. The error says that the text is no position.
func (n *Node) Resume(position string) (*Subscription, error) { return n.resume(position, false) }

// ResumeAll is Resume for what other peers and this one say.
func (n *Node) ResumeAll(position string) (*Subscription, error) { return n.resume(position, true) }

func (n *Node) resume(text string, own bool) (*Subscription, error) {
	start, err := n.startAt(text, own)
	if err != nil {
		return nil, err
	}
	return n.begin(start), nil
}

// startAt returns what sets the reader of a subscription that goes on from a position.
func (n *Node) startAt(text string, own bool) (func(*Subscription, time.Time), error) {
	p, err := journal.ParsePosition(text)
	if err != nil {
		return nil, err
	}
	if age := time.Since(p.Made); age > n.cfg.Retain {
		n.log.Info("a reader goes on from a position that is older than messages are kept; it is told if any are missing", "position", age.Round(time.Second), "kept", n.cfg.Retain)
	}
	return func(s *Subscription, now time.Time) {
		s.reader = n.mesh.Log().Resume(now, &p, own)
		s.position = &p
		if !own {
			s.position.Pass(n.mesh.Self())
		}
	}, nil
}
