package sim

import (
	"errors"
	"fmt"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/mesh"
	"hearsay/internal/core/read/group"
	"hearsay/internal/core/send/outbox"
)

// A host drives the peers' own rules for consumer groups, as package node does. worker.go has the programs of the fault search.

// workplace is the members of consumer groups at one run of a peer.
type workplace struct {
	*group.Peer
	workers []*Worker // that have not ended, the oldest first
	start   string    // the topic of the last start that was the only one in the peer's table; for the judge
}

// Member is a member of a consumer group whose program asks for work now and then. It ends with the run of its peer.
type Member struct {
	host   *Host
	member *group.Member
	jobs   []journal.Message // taken and not confirmed
}

// Join has a program join a consumer group at a running peer.
func (h *Host) Join(options group.Options) (*Member, error) {
	member, err := h.join(options, func() {})
	if err != nil {
		return nil, err
	}
	h.perform()
	return &Member{host: h, member: member}, nil
}

// Work confirms the oldest of the member's messages, so many. It returns all that are unconfirmed then, with new ones.
func (m *Member) Work(confirm int) ([]journal.Message, group.State) {
	h := m.host
	m.member.Confirm(h.local(), confirm)
	m.jobs = m.member.Take(h.local(), m.jobs[min(confirm, len(m.jobs)):])
	h.perform()
	return m.jobs, m.member.State()
}

// Leave ends the member. Its unconfirmed messages go to others.
func (m *Member) Leave() {
	m.member.Leave()
	m.host.perform()
}

// leastBytes is the size of a real peer's table of values, and of its log of transient messages, at the lowest --retain-bytes.
const leastBytes = 256 << 10

// needsRoomForGroup reports whether the host has a smaller log than any real peer, in a run with workers. Those two must not shrink
// with it, or the records and the tokens of twelve shards would not fit.
func (h *Host) needsRoomForGroup() bool {
	return h.w.judge.crew != nil && h.memory()/mesh.TransientShare < leastBytes
}

// join is followed by a turn.
func (h *Host) join(options group.Options, changed func()) (*group.Member, error) {
	if !h.running() || h.stopping || h.options.Older {
		return nil, fmt.Errorf("%s does not run, or has no consumer groups", h.Name)
	}
	if h.attendance == nil {
		h.attend()
	}
	if h.workplace == nil {
		h.workplace = &workplace{Peer: group.NewPeer(group.Config{
			Self: h.mesh.TransientSelf(), Name: h.Name, Log: h.mesh.Log(), Presence: h.attendance.State, Retain: h.retain(),
			HasValues: h.judge.values.readable, Set: h.setRecord, Report: h.reportGroup,
		})}
	}
	h.attendance.hasHeld = true
	h.publisher.publishIfQueued() // so that a new group begins behind what was sent before
	return h.workplace.Join(h.local(), options, changed)
}

func (h *Host) setRecord(_ time.Time, post *outbox.Post) error {
	_, err := h.publisher.submit(*post, false)
	if errors.Is(err, ErrValuesUnknown) {
		return outbox.ErrBusy
	}
	if err == nil && h.w.judge.crew != nil {
		h.w.judge.crew.noteRecord(h, post)
	}
	return err
}

func (h *Host) reportGroup(report group.Report) {
	if len(h.w.watch) > 0 {
		h.w.observe(h, &Observation{Worked: fmt.Sprintf("reports of its group: %d missed, %d gaps, error %v", report.Missed, report.Gaps, report.Err)})
	}
	if h.w.judge.crew != nil {
		h.w.judge.crew.noteReport(&report)
	}
}

// tendGroups gives the groups their turn, and reports whether there is something to publish.
func (h *Host) tendGroups() (wrote bool) {
	return h.workplace != nil && h.attends() && !h.down && h.workplace.Tend(h.local())
}

// stopGroups is for a peer that stops in good order.
func (h *Host) stopGroups() {
	if h.workplace != nil {
		h.workplace.Stop(h.local(), group.ErrLeft)
		h.attendance.ReleaseAll()
		for _, k := range h.workplace.workers {
			k.stoppedAt = h.w.Now()
		}
		h.endWorkers()
	}
}

// endWorkers ends the programs at a peer together with its run.
func (h *Host) endWorkers() {
	for h.workplace != nil && len(h.workplace.workers) > 0 {
		h.workplace.workers[0].end()
	}
	h.workplace = nil
}
