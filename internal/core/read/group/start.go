package group

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/planted"
	"hearsay/internal/core/read/readers"
	"hearsay/internal/core/send/outbox"
)

const (
	// admitWithin is how long a member waits for the tokens and values of the mesh: longer than a dead peer takes to fall silent.
	admitWithin = 20 * time.Second
	// settleFor is how long the starts must stay as they are before the first member chooses among them. After a heal, the clocks and
	// the tokens of the other side come by other ways than its values.
	settleFor = time.Second
)

// starts is what a peer knows of where a group begins.
type starts struct {
	all       board
	current   *record   // the last that was the only one; nil until there has been one
	stale     bool      // the board has changed
	changedAt time.Time // when all last changed, or the peer last acted on it
	placing   []placing // of all, while this peer chooses among them
}

// placing finds where a start lies in this peer's time.
type placing struct {
	start  *entry
	cursor journal.Reader
	made   time.Time // in the end by this peer's clock; zero if no clock leads back to it
}

// temporary reports whether the group has starts, and only temporary ones.
func (s *starts) temporary() bool {
	return len(s.all) > 0 && !slices.ContainsFunc(s.all, func(e *entry) bool { return !e.Temporary })
}

func (s *starts) read(now time.Time, b board) {
	s.stale = false
	all := b.starts()
	if slices.Equal(all, s.all) {
		return
	}
	s.all = all
	s.changedAt = now
	s.placing = nil
	if len(all) == 1 {
		s.current = &all[0].record
	}
}

// tendStarts has the peer of the first active member see to it that there is one start.
func (g *group) tendStarts(now time.Time) {
	s := &g.starts
	if s.stale {
		s.read(now, g.board)
	}
	if len(s.all) == 1 || len(g.active) == 0 || g.member(g.active[0].ID) == nil {
		s.placing = nil
		return
	}
	if !g.peer.passed(now, s.changedAt.Add(settleFor)) {
		return
	}
	switch {
	case len(s.all) > 1 && !g.chooseStart(now):
		g.peer.wakeAt(now.Add(pollEvery))
		return
	case len(s.all) == 0 && s.current != nil: // it was removed on the other side of a partition
		_ = g.setStart(now, s.current) // it was reported, and is tried again
	}
	s.changedAt = now
	g.peer.wakeAt(now.Add(settleFor))
}

// chooseStart removes all starts but the earliest. It reports false while it cannot tell.
func (g *group) chooseStart(now time.Time) (chosen bool) {
	if !g.starts.place(now, g.peer.cfg.Log) {
		return false
	}
	list := g.starts.placing
	g.starts.placing = nil
	slices.SortStableFunc(list, func(a, b placing) int { return a.made.Compare(b.made) })
	if planted.On(planted.LaterStartWins) {
		slices.Reverse(list)
	}
	if list[0].start.Temporary && !g.starts.temporary() { // the others go once the board shows it as lasting
		_ = g.setLasting(now, list[0].start) // it was reported, and is tried again
		return true
	}
	if list[0].made.IsZero() { // the others may be earlier
		lost := readers.Losses{Gaps: 1}
		g.member(g.active[0].ID).lose(lost, journal.GapUnknown)
	}
	for _, later := range list[1:] {
		g.peer.remove(now, later.start)
	}
	return true
}

// place dates all starts by this peer's clock. It reports false while one waits for what the neighbors know.
func (s *starts) place(now time.Time, log *journal.Log) (done bool) {
	for _, e := range s.all[len(s.placing):] {
		s.placing = append(s.placing, placing{start: e, cursor: log.Resume(now, e.position(), true)})
	}
	for i := range s.placing {
		p := &s.placing[i]
		log.Read(&p.cursor, nil, 0)
		shift, known, placed := p.cursor.Placement()
		if !placed {
			return false
		}
		if planted.On(planted.DateStartsByWall) {
			shift = 0
		}
		if known {
			p.made = p.start.position().Made.Add(shift)
		}
	}
	return true
}

// setStart writes a start as an event, so that it outlasts a power cut as the events behind it do.
func (g *group) setStart(now time.Time, start *record) error {
	transient := start.Temporary || planted.On(planted.UnsavedStart)
	return g.peer.set(now, g.name, outbox.Post{Topic: startTopic(g.key, start.Start), Text: start.text(), Transient: transient})
}

// setLasting has a temporary start outlast the group's members.
func (g *group) setLasting(now time.Time, start *entry) error {
	lasting := start.record
	lasting.Temporary = false
	return g.setStart(now, &lasting)
}

// admit makes a member that has joined an active or a paused one, once the group has a start. The error refuses it.
func (g *group) admit(now time.Time, m *Member) error {
	cfg := &g.peer.cfg
	g.peer.wakeAt(now.Add(pollEvery))
	if now.Sub(m.joinedAt) > admitWithin {
		return fmt.Errorf("%w: this peer has not learned the members and the records of %q within %v; check its links and its values (`hearsay status`), and try again",
			ErrNotAdmitted, g.name, admitWithin)
	}
	if !cfg.HasValues() || !cfg.Presence.Complete(now) {
		m.informed = false
		return nil
	}
	if !m.informed { // the roster may be older than the complete view
		m.informed = true
		g.peer.staleRosters = true
		g.peer.wakeAt(now)
		return nil
	}
	if len(g.active) > 0 && !m.token.agrees(&g.active[0]) && !m.token.ranksAgainst(&g.active[0]) {
		return mismatch(m, &g.active[0])
	}
	if len(g.starts.all) == 0 {
		return g.found(now, m)
	}
	for _, start := range g.starts.all {
		if start.Shards != m.token.Shards {
			return sharingDiffers(m)
		}
		if start.Temporary && !m.options.Temporary {
			return m.writeOnce(func() error { return g.setLasting(now, start) })
		}
	}
	if decided, err := g.checkFilters(m); !decided || err != nil {
		return err
	}
	if saved, err := g.saveAddedFilters(now, m); !saved {
		return err
	}
	// A member that stands by has just left its work to another, whose token may still say that it is paused.
	if m.mayWork(now) && (m.options.StandBy == 0 || len(g.admitted) == 0) {
		m.activate()
	} else {
		m.pause(now)
	}
	return nil
}

// found has the first of the members that join together write the start.
func (g *group) found(now time.Time, m *Member) error {
	if len(g.admitted) > 0 || len(g.roster) == 0 || g.roster[0].ID != m.token.ID || !g.peer.passed(now, m.joinedAt.Add(claimFor)) {
		return nil
	}
	return m.writeOnce(func() error {
		o := &m.options
		err := g.setStart(now, &record{
			Group: g.name, Shards: m.token.Shards, Shard: startShard, Start: m.token.ID, Filters: o.Topics, Peer: g.peer.cfg.Name,
			Position: m.position, Temporary: o.Temporary,
		})
		if err == nil && len(g.board) > 0 { // the group has worked before, and its start is lost
			m.lose(readers.Losses{Gaps: 1}, journal.GapDamaged)
		}
		return err
	})
}

// writeOnce has a member that joins write a start. The board shows it in a later turn.
func (m *Member) writeOnce(write func() error) error {
	if m.wroteStart {
		return nil
	}
	err := write()
	m.wroteStart = err == nil
	if err == nil || errors.Is(err, outbox.ErrBusy) {
		return nil
	}
	return fmt.Errorf("%w: its start cannot be saved: %w", ErrNotAdmitted, err)
}
