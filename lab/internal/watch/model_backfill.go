package watch

import (
	"slices"
	"time"

	"hearsay/internal/quantity"
	"hearsay/peer/node"
)

// A peer delivers no message from before its start, and the lab sees no delivery at a peer that it
// cannot reach. The peer's status shows that it has fetched those messages.

// noteBackfill records what a peer has fetched, if its status says that it has caught up.
func (m *Model) noteBackfill(p *place, asked time.Time, s *node.Status) {
	log := &s.Messages
	if log.State != node.LogComplete || log.Awaited+log.Missing > 0 {
		return
	}
	if p.restarted() && p.caughtUp == "" {
		text := "has fetched " + quantity.Count(int(log.History), "message") + " from before its start"
		m.roster.setCaughtUp(p, text)
		m.events.note(Event{At: asked, Kind: kindCaughtUp, Peer: p.Number, Text: text})
	}
	// With the lab's data folders, the peers report each message. A peer that has given up some
	// messages does not say which.
	if m.env.cfg.Data || log.Retained == 0 || log.Lost > 0 {
		return
	}
	oldest := asked.Add(-time.Duration(log.OldestMS)*time.Millisecond - newborn)
	for _, msg := range m.messages.all() {
		unseen := msg.publishedAt.Before(p.Started) && msg.publishedAt.After(oldest) && !msg.mayExpire()
		if !unseen {
			continue
		}
		_, known := msg.holdingRun(runRef{p.Number, p.Run})
		if !known && m.heldByAny(msg, s.Links) {
			m.ledger.fetched(p, msg)
		}
	}
}

// heldByAny reports whether the neighbor at one of the links has a message in its log.
func (m *Model) heldByAny(msg *message, links []node.LinkStatus) bool {
	return slices.ContainsFunc(links, func(l node.LinkStatus) bool {
		neighbor := m.roster.known(m.roster.numberOf(l.ID))
		return neighbor != nil && neighbor.ID == l.ID && m.inventory.inLog(msg, neighbor, false) == holdsIt
	})
}
