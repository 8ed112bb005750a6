package sim

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
)

// mirror is a program that keeps a copy of all values, and moves from peer to peer. It behaves like `peer listen
// --current --resume`: it resumes from its position, asks for values and deletions, and accepts only higher versions.
type mirror struct {
	rng      *rand.Rand
	wanders  bool  // The next move is scheduled.
	at       *Host // It is nil while the mirror is disconnected.
	run      uint32
	cursor   journal.Reader
	position journal.Position
	saved    string

	versions map[string]string // The highest version seen for each topic.
	writes   map[string]*write // The write with that version for each topic.
}

// stayMost is the longest that the mirror stays at a peer.
const stayMost = 4 * time.Second

// wander moves the mirror to a random peer whose values are readable, and schedules the next move.
func (j *worldJudge) wander() {
	w := j.w
	m := &j.values.mirror
	m.wanders = slices.ContainsFunc(w.hosts, (*Host).Alive) // A blackout may last days, so no move is scheduled during one.
	if m.wanders {
		w.After(time.Duration(m.rng.Int64N(int64(stayMost))), j.wander)
	}
	if m.at != nil {
		m.position.Apply(m.cursor.Checkpoint())
		m.position.Stamp(m.at.mesh.Log().Now())
		m.saved = m.position.String()
		m.at = nil
	}
	open := slices.DeleteFunc(slices.Clone(w.hosts), func(h *Host) bool { return !h.judge.values.holdsValues() || !h.running() || !h.judge.values.readable() })
	if len(open) > 0 {
		m.arrive(open[m.rng.IntN(len(open))])
	}
}

func (m *mirror) arrive(h *Host) {
	log := h.mesh.Log()
	log.Advance(h.local())
	var err error
	if m.position, err = journal.ParsePosition(m.saved); err == nil {
		m.cursor = log.Resume(h.local(), &m.position, true)
	} else {
		m.cursor = log.Tail(true)
		m.position = log.Position(&m.cursor)
	}
	log.Select(&m.cursor, nil, true)
	m.cursor.SelectDeletions()
	m.cursor.Transient()
	m.at = h
	m.run = h.run
	h.perform()
}

// read consumes the values that have arrived at h, if the mirror is connected to h. It checks that the versions order
// the values as the judge does.
func (m *mirror) read(h *Host) {
	if !m.wanders {
		m.wanders = true
		h.w.After(0, h.w.judge.wander)
	}
	if m.at == h && m.run != h.run {
		m.at = nil
	}
	if m.at != h {
		return
	}
	for _, message := range h.mesh.Log().Read(&m.cursor, nil, math.MaxInt) {
		m.position.Advance(&message)
		x := h.w.judge.values.writeOf(&message)
		if x == nil {
			continue
		}
		rises := message.Version() > m.versions[x.topic]
		if rises != x.beats(m.writes[x.topic]) {
			h.w.judge.violateAt(h, nil, 0, "rollback", fmt.Sprintf("the versions of %v and %v are in the wrong order", x, m.writes[x.topic]))
		}
		if rises {
			m.versions[x.topic] = message.Version()
			m.writes[x.topic] = x
		}
	}
}

// behind returns a violation if the mirror has an older value than the one on which all peers agree. A newer value is
// allowed, because that value may have been lost with its peer.
func (m *mirror) behind(topics []string, agreed map[string]*write) *Violation {
	for _, topic := range topics {
		have, want := m.writes[topic], agreed[topic]
		if want != nil && want.beats(have) && want.live() != have.live() {
			return &Violation{Rule: "outdated", What: fmt.Sprintf("for the topic %s, a reader that moves between peers has %v, but the peers have %v", topic, have, want)}
		}
	}
	return nil
}
