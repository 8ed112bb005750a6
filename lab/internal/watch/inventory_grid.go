package watch

import "slices"

const (
	// gridRows is how many of the newest messages the Grid has.
	gridRows = 16
	// gridReach is how many of the newest messages Grid.Now covers. The web page lists that many messages.
	gridReach = 300
)

// Grid says which peer has which message now. It omits the probe messages that the lab sends to test the mesh.
type Grid struct {
	Rows []GridRow `json:"rows"` // the newest first
	// Now lists the numbers of the messages that no living peer has. The key says what has become of them: see Account.Now.
	Now map[string][]int `json:"now,omitempty"`
}

// GridRow says which peers have one message.
type GridRow struct {
	Number int    `json:"n"`
	Held   string `json:"held"` // see Account.Held
}

// grid builds the Grid. It also counts how many of all remembered messages no longer exist at any peer.
func (inv *inventory) grid() (g *Grid, gone int) {
	g = &Grid{Rows: []GridRow{}, Now: map[string][]int{}}
	linked := inv.roster.linkedRuns()
	for i, msg := range slices.Backward(inv.messages.all()) {
		if !msg.shown() || msg.probe {
			continue
		}
		listed := len(inv.messages.all())-i <= gridReach
		now := ""
		switch {
		case len(g.Rows) < gridRows:
			row := GridRow{Number: msg.number}
			row.Held, now = inv.held(msg, linked)
			g.Rows = append(g.Rows, row)
		case listed && msg.kept, inv.mayBeGone(msg, linked):
			now = nowOf(inv.holdings(msg, linked))
		}
		if now == nowReplaced {
			msg.overwritten = true
		}
		if now == nowGone {
			gone++
		}
		if listed && now != "" && now != nowAged {
			g.Now[now] = append(g.Now[now], msg.number)
		}
	}
	return g, gone
}

// mayBeGone is a cheap test that avoids computing holdings for most messages. If it returns false, the message is not gone.
func (inv *inventory) mayBeGone(msg *message, linked []*run) bool {
	if !msg.kept && inv.env.now.Sub(msg.publishedAt) > inv.env.cfg.Retain {
		return false
	}
	return !inv.heldByLiving(msg) && !inv.survivesByBackfill(msg, linked)
}
