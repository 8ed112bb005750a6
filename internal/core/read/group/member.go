package group

import (
	"fmt"
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/planted"
	"hearsay/internal/core/read/readers"
	"hearsay/internal/core/wire"
)

// Member is one reader of a group. The shell calls its methods in a turn, before Peer.Tend.
type Member struct {
	group   *group
	options Options
	filters []wire.Filter
	changed func()

	joinedAt    time.Time
	position    string // as of then; it becomes the start of a new group
	informed    bool   // its peer has had the tokens and values of the mesh since the last turn
	wroteStart  bool
	savedShards uint16 // a bit for each shard in which it has saved where its added filters begin

	token     token  // as it should be
	announced token  // as it is
	serial    uint64 // of that in presence

	unconfirmed []*shard  // the shard of each message that it has taken, the oldest first
	nextShard   int       // where Take goes on, so that the shards take turns
	busy        bool      // it has unconfirmed messages, or one waits
	signAt      time.Time // its last sign, or when it became busy
	lastError   string
	attempting  bool // its last attempt has neither succeeded nor failed
	givenUp     GivenUp
	pausing     pausing

	countsCrashes bool // see CountCrashes

	lost   readers.Losses // in this turn
	cause  journal.GapCause
	untold Loss // its next message shows this

	state State
	err   error // why it ends
	gone  bool  // it has released all
}

// State is what a member's program may know without a turn.
type State struct {
	Admitted bool           // the group has a start, so the member or another gets all that is published from now on
	Working  bool           // it reads a shard
	Ready    bool           // Take has a message
	Lost     readers.Losses // in all
	Err      error          // why it has ended; it has then saved and released its shards
}

// State is that of the last Tend.
func (m *Member) State() State { return m.state }

// Unconfirmed is how many messages it has taken, and not confirmed.
func (m *Member) Unconfirmed() int { return len(m.unconfirmed) }

// Take appends the next messages to a list, as far as the window has room.
func (m *Member) Take(now time.Time, list []journal.Message) []journal.Message {
	m.state.Ready = false
	shards := m.group.shards[:m.token.Shards]
	for idle := 0; idle < len(shards) && len(m.unconfirmed) < m.options.Window; {
		s := shards[m.nextShard]
		m.nextShard = (m.nextShard + 1) % len(shards)
		if !m.reads(s) || !s.ready(now) {
			idle++
			continue
		}
		idle = 0
		list = append(list, s.take())
		m.untold.show(&list[len(list)-1])
		m.unconfirmed = append(m.unconfirmed, s)
	}
	if planted.On(planted.ReverseJobs) {
		slices.Reverse(list)
	}
	return list
}

// reads reports whether the member may take from a shard. Among several starts it waits, since that of the shard may lose.
func (m *Member) reads(s *shard) bool {
	return s != nil && s.holder == m && s.cursor != nil && !s.yielding && m.err == nil && len(m.group.starts.all) <= 1
}

// Confirm says that the oldest of its unconfirmed messages are handled, so many. That is a sign, and ends the last error.
func (m *Member) Confirm(now time.Time, count int) {
	count = min(count, len(m.unconfirmed))
	if count <= 0 {
		return
	}
	for _, s := range m.unconfirmed[:count] {
		s.confirm()
	}
	clear(m.unconfirmed[:count])
	m.unconfirmed = m.unconfirmed[count:]
	m.lastError = ""
	m.attempting = false
	m.pausing.jobSince = time.Time{}
	m.Alive(now)
}

// Alive is a sign that the member still works.
func (m *Member) Alive(now time.Time) { m.signAt = now }

// Attempt counts an attempt at the oldest unconfirmed message, and returns how many all members have begun. It is 0 without one.
func (m *Member) Attempt(now time.Time) int {
	m.Alive(now)
	if len(m.unconfirmed) == 0 {
		return 0
	}
	m.attempting = true
	return m.unconfirmed[0].attempt()
}

// Withdraw takes the last Attempt back.
func (m *Member) Withdraw() {
	m.attempting = false
	if len(m.unconfirmed) > 0 {
		m.unconfirmed[0].withdraw()
	}
}

// NoteError has the records of its shards say why it makes no progress. An empty text ends that.
func (m *Member) NoteError(text string) {
	m.attempting = m.attempting && text == ""
	m.lastError = cut(text, maxError)
	m.givenUp.note(m.group.peer.cfg.Log.Now(), m.lastError)
}

// Leave ends the member. Its unconfirmed messages go to others.
func (m *Member) Leave() { m.end(ErrLeft) }

func (m *Member) end(why error) {
	if m.err == nil {
		m.err = why
		m.token.Active = false
		m.token.Paused = false
		m.unconfirmed = nil
	}
}

// lose notes a loss that concerns no one shard.
func (m *Member) lose(lost readers.Losses, cause journal.GapCause) {
	m.untold.Gap = true
	m.noteLoss(lost, cause)
}

// noteLoss notes what a shard has lost. All shards read one log, so the same loss comes from each.
func (m *Member) noteLoss(lost readers.Losses, cause journal.GapCause) {
	m.lost.Missed = max(m.lost.Missed, lost.Missed)
	m.lost.Gaps = max(m.lost.Gaps, lost.Gaps)
	m.lost.Transient = max(m.lost.Transient, lost.Transient)
	if lost.Gaps > 0 {
		m.cause = cause
	}
}

func (m *Member) tend(now time.Time) {
	before := m.state
	if m.err == nil && !m.token.admitted() {
		if err := m.group.admit(now, m); err != nil {
			m.end(err)
		}
	}
	m.state.Admitted = m.state.Admitted || m.token.admitted()
	m.look(now)
	m.noteLoad(now)
	if m.token.admitted() {
		m.pauseOrResume(now)
	}
	m.reportLoss()
	m.announce()
	if m.state != before {
		m.changed()
	}
}

// look finds out whether the member has work, and puts it out if it hangs.
func (m *Member) look(now time.Time) {
	waiting := false
	m.state.Working = false
	for i := 0; m.token.Holds>>i != 0; i++ {
		if s := m.group.shards[i]; m.reads(s) {
			m.state.Working = true
			ready := s.ready(now)
			s.noteWaiting(now, ready)
			waiting = waiting || ready
		}
	}
	m.state.Ready = waiting && len(m.unconfirmed) < m.options.Window
	if !m.busy {
		m.signAt = now
		m.pausing.busySince = now
	}
	m.busy = waiting || len(m.unconfirmed) > 0
	peer := m.group.peer
	if m.busy && !planted.On(planted.EndlessPatience) && peer.passed(now, m.signAt.Add(m.options.Patience)) {
		if m.countsCrashes {
			m.blame(1)
		}
		m.end(fmt.Errorf("%w: it had work, and confirmed nothing and gave no sign for %v; other members get its messages", ErrSilent, m.options.Patience))
		peer.limits["group-patience"]++
		peer.cfg.Report(Report{Group: m.group.name, Err: m.err})
	}
}

func (m *Member) reportLoss() {
	if m.lost == (readers.Losses{}) {
		return
	}
	m.state.Lost.Missed += m.lost.Missed
	m.state.Lost.Gaps += m.lost.Gaps
	m.state.Lost.Transient += m.lost.Transient
	m.group.peer.cfg.Report(Report{Group: m.group.name, Losses: m.lost, Cause: m.cause})
	m.lost = readers.Losses{}
}

// announce brings the member's token up to date. One that has ended keeps it until it has released its shards.
func (m *Member) announce() {
	m.gone = m.err != nil && m.token.Holds == 0 && !m.announced.admitted()
	if m.token == m.announced && !m.gone {
		return
	}
	peer := m.group.peer
	peer.touchTokens()
	peer.cfg.Presence.Release(m.serial)
	if m.gone {
		m.state.Err = m.err
		return
	}
	m.serial, _ = peer.cfg.Presence.Hold(m.group.key, m.token.data()) // the release has made room
	m.announced = m.token
}
