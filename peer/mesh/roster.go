package mesh

import (
	"time"

	"hearsay/internal/lack"
	"hearsay/peer/internal/doctor"
	"hearsay/peer/internal/roll"
	"hearsay/peer/journal"
	"hearsay/peer/overlay"
)

// The broadcast compares a peer with its neighbors. This file adds the other machines of the site, whose list package roll keeps.

// RosterConfig is what the list of machines needs of a shell.
type RosterConfig = roll.Config

// StartRoster gives a peer that has no link yet the list of machines. The shell calls the result's Tend in each turn, and its Leave
// before [Mesh.Leaving]. Without a roster, a read by time compares the peer only with its neighbors.
func (m *Mesh) StartRoster(cfg RosterConfig) *roll.Roster {
	peer := roll.Peer{
		ID: m.cfg.ID, Name: m.cfg.Name, Visitor: m.cfg.SendOnly || m.cfg.ShortLived, Retain: m.cfg.Retain,
		Log: m.Log(), KnowsValues: m.KnowsValues,
	}
	m.roster = roll.New(cfg, peer, m.started)
	m.Log().Consult(m.judgeRead)
	return m.roster
}

// judgeRead says whether this peer has all messages of a time that the site has.
func (m *Mesh) judgeRead(q lack.Query) lack.Verdict {
	verdict := m.tree.Judge(q).And(m.roster.Judge(m.Log().Now(), q))
	// The records of the machines are values, so a peer that still loads those may not know all machines. A sender loads none.
	if verdict == (lack.Verdict{}) && !m.cfg.SendOnly && m.ValueState() == journal.ValuesLoading {
		if m.rounds.HasLostSource() {
			return lack.Verdict{Cause: lack.Unreached}
		}
		verdict.Wait = true
	}
	return verdict
}

func (m *Mesh) rosterLinkUp(l *noteLink) {
	if m.roster != nil && l.stays() {
		m.hasMet = true
		m.roster.LinkUp(m.Log().Now(), l.conn, l.name)
	}
}

func (m *Mesh) rosterLinkDown(e *overlay.Effect) {
	if m.roster != nil {
		m.roster.LinkDown(m.Log().Now(), e.Conn, doctor.Broke(e.Reason))
	}
}

// hasYetToFindSite reports whether the peer has restarted among others, and has found none of them. It has then copied nothing yet.
func (m *Mesh) hasYetToFindSite() bool {
	return m.roster != nil && !m.hasMet && m.roster.MissesRecently(m.Log().Now())
}

func (m *Mesh) rosterDeadline() time.Time {
	if m.roster == nil {
		return time.Time{}
	}
	return m.roster.Deadline()
}
