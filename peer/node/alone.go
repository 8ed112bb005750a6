package node

import (
	"context"
	"slices"
	"time"

	"hearsay/peer/internal/doctor"
	"hearsay/peer/internal/unanswered"
	"hearsay/peer/node/internal/shell"
)

// sayAloneAfter is how long a peer is alone before it says so. Others on one LAN are found within a second.
const sayAloneAfter = 5 * time.Second

// company is whether this peer has links, for those that wait for one and those that watch over it.
type company struct {
	links int
	since time.Time      // when it became alone; zero while it has links
	found chan struct{}  // closed with the next link
	said  []doctor.Cause // why it is alone, as far as the log says it
}

// WaitForPeer returns once this node has a link to another peer, so that what it publishes is heard. The error is the
// context's, or ErrClosed. Use errors.Is: a deadline comes with what keeps the node from a link, such as a missing key.
func (n *Node) WaitForPeer(ctx context.Context) error {
	for {
		var links int
		var found chan struct{}
		if err := n.shell.Call(ctx, func(time.Time) { links, found = n.company.links, n.company.found }); err != nil {
			return err
		}
		if links > 0 {
			return nil
		}
		select {
		case <-found:
		case <-ctx.Done():
			return unanswered.Explain(ctx, n.whyNoLink)
		case <-n.shell.Done():
			return ErrClosed
		}
	}
}

// linked notes that a link came up.
func (n *Node) linked() {
	c := &n.company
	c.links++
	n.explainReach()
	if c.links > 1 {
		return
	}
	if len(c.said) > 0 {
		n.shell.Log.Info("found another peer", "after", time.Since(c.since).Round(time.Millisecond))
	}
	n.presenceLinked(true)
	close(c.found)
	*c = company{links: 1, found: make(chan struct{})}
}

// unlinked notes that a link went down.
func (n *Node) unlinked() {
	if n.company.links--; n.company.links == 0 {
		n.alone(time.Now())
		n.presenceLinked(false)
	}
}

// alone notes that this peer has no links, and has the log say why if that lasts.
func (n *Node) alone(now time.Time) {
	n.company.since = now
	n.explainSoon(now)
	n.rejoinWhileAlone(now)
}

// explainSoon looks at the evidence after sayAloneAfter, and again for as long as the peer has been alone since that time. The
// log gets each cause once.
func (n *Node) explainSoon(since time.Time) {
	n.shell.After(sayAloneAfter, func(time.Time) {
		c := &n.company
		if c.since != since {
			return
		}
		for _, f := range n.whyAlone() {
			if slices.Contains(c.said, f.Cause) {
				continue
			}
			c.said = append(c.said, f.Cause)
			n.evidence.reach.saidMoved = n.evidence.reach.saidMoved || f.Cause == doctor.PortMoved
			if !n.justLogged(f.Cause) {
				n.logFinding(f)
			}
		}
		n.explainSoon(since)
	})
}

// justLogged reports whether the log has told of this cause in other words, when the stranger was heard.
func (n *Node) justLogged(cause doctor.Cause) bool {
	var at time.Time
	switch cause {
	case doctor.OtherKey:
		at = time.Unix(0, n.strangers.named.Load())
	case doctor.OtherVersion:
		at = n.shell.WarnedAt(otherVersionText)
	}
	return time.Since(at) <= shell.ComplainEvery
}
