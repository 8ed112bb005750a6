package mesh

import (
	"time"

	"hearsay/peer/internal/rounds"
	"hearsay/peer/journal"
	"hearsay/peer/plumtree"
	"hearsay/peer/wire"
)

// This file drives package rounds, which keeps the table of values equal to those of the neighbors. keeper.go does that for
// neighbors of earlier releases.

// knowWithin is how long a new peer waits for the values of the mesh before it sets one all the same.
const knowWithin = 10 * time.Second

// tableState is what a Mesh keeps of values beside the rounds.
type tableState struct {
	known    bool      // see KnowsValues
	knownAt  time.Time // when it is, at the latest; counted from after a restore, which may take long
	deadline time.Time
}

// KnowsValues reports whether this peer may set values: it has had those of the mesh, or has waited for ten seconds. It stays true.
func (m *Mesh) KnowsValues() bool { return m.values.known }

// ValueState says whether the values may be read.
func (m *Mesh) ValueState() journal.ValueState { return journal.ValueState(m.rounds.State()) }

// ValueProgress grows while values come from neighbors.
func (m *Mesh) ValueProgress() uint64 {
	if m.keeper.older.Linked {
		return m.rounds.Stats().Received + m.Received().Messages
	}
	return m.rounds.Stats().Received
}

// ValueStats counts the table, and the rounds.
func (m *Mesh) ValueStats() journal.ValueStats {
	s := m.Log().ValueStats()
	counts := m.rounds.Stats()
	s.State = m.ValueState()
	s.Rounds = counts.Rounds
	s.Received = counts.Received
	s.Sent = counts.Sent
	return s
}

// PublishHeaded is Publish for a body that begins with the result of wire.AppendHead. It writes the seal into body.
func (m *Mesh) PublishHeaded(now time.Time, body []byte, parent wire.Context) error {
	return m.PublishHeadedSince(now, now, body, parent)
}

// PublishHeadedSince is PublishHeaded for a message whose age counts from when it was accepted.
func (m *Mesh) PublishHeadedSince(now, accepted time.Time, body []byte, parent wire.Context) error {
	m.sealer.Seal(body, m.Next())
	return m.tree.PublishSince(now, accepted, body, parent)
}

// age is how long this peer has run, as of its last call.
func (m *Mesh) age() time.Duration { return m.Log().Now().Sub(m.started) }

// tendValues does what is due of values, before the broadcast has its turn.
func (m *Mesh) tendValues() {
	if m.cfg.SendOnly {
		return
	}
	now := m.Log().Now()
	table := m.Log().ValueTable()
	table.Expire(m.age())
	m.keeper.deadline = time.Time{}
	m.watchOlder(now)
	m.rounds.Advance(m.age(), m.keeper.older)
	v := &m.values
	v.deadline = time.Time{}
	if v.knownAt.IsZero() {
		v.knownAt = now.Add(knowWithin)
	}
	v.known = v.known || m.rounds.State() != rounds.Loading || !now.Before(v.knownAt)
	if !v.known {
		v.deadline = v.knownAt
	}
	if at, due := m.rounds.Deadline(); due {
		v.deadline = earliest(v.deadline, m.started.Add(at))
	}
	if at, due := table.NextExpiry(); due {
		v.deadline = earliest(v.deadline, m.started.Add(at))
	}
	m.copyValues(now)
}

// sendRounds puts the frames of rounds behind those of the broadcast, which has told its marks.
func (m *Mesh) sendRounds(e *plumtree.Effects) {
	for _, s := range m.rounds.Sends() {
		e.Sends = append(e.Sends, plumtree.Send(s))
	}
}

// trees is the broadcast as rounds see it.
type trees Mesh

func (t *trees) Expects(origin wire.Origin, seq uint64, since time.Duration) bool {
	return t.tree.Expects(origin, seq, since) || t.lane.tree != nil && t.lane.tree.Expects(origin, seq, since)
}

func (t *trees) Announce(conn wire.Conn) {
	t.tree.Announce(conn)
	if t.lane.tree != nil {
		t.lane.tree.Announce(conn)
	}
}
