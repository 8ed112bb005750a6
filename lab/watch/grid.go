package watch

import (
	"reflect"
	"slices"
)

const (
	// gridRows is how many of the newest messages the Grid has.
	gridRows = 16
	// gridReach is of how many of the newest messages it says what has become: as many as the page lists.
	gridReach = 300
)

// Grid says which peer has which message now. It leaves out the lab's probes.
type Grid struct {
	Rows []GridRow `json:"rows"` // the newest first
	// Now has the numbers of the messages that no living peer has, by what has become of them: see Account.Now.
	Now map[string][]int `json:"now,omitempty"`
}

// GridRow is one message at all peers.
type GridRow struct {
	Number int    `json:"n"`
	Held   string `json:"held"` // see Account.Held
}

// grid also counts the messages that are gone, among all that are remembered.
func (m *Model) grid() (g *Grid, gone int) {
	g = &Grid{Rows: []GridRow{}, Now: map[string][]int{}}
	linked := m.linkedRuns()
	for i, msg := range slices.Backward(m.messages.order) {
		if !msg.shown() || msg.probe {
			continue
		}
		listed := len(m.messages.order)-i <= gridReach
		now := ""
		switch {
		case len(g.Rows) < gridRows:
			row := GridRow{Number: msg.number}
			row.Held, now = m.held(msg, linked)
			g.Rows = append(g.Rows, row)
		case listed && msg.kept, m.mayBeGone(msg, linked):
			now = nowOf(m.holdings(msg, linked))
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

// mayBeGone is false for most messages, and cheaper than their holdings.
func (m *Model) mayBeGone(msg *message, linked []*run) bool {
	if !msg.kept && m.now.Sub(msg.said) > m.cfg.Retain {
		return false
	}
	return !m.heldByLiving(msg) && !m.inherited(msg, linked)
}

// changedState adds the Grid and the Tables to a batch, if they are not as a page was last told.
func (m *Model) changedState(b *Batch) {
	c := &m.changes
	grid, gone := m.grid()
	c.gone = gone
	if !reflect.DeepEqual(grid, c.grid) {
		b.Grid = grid
		c.grid = grid
	}
	if tables := m.tables(); !reflect.DeepEqual(tables, c.tables) {
		b.Tables = tables
		c.tables = tables
	}
}
