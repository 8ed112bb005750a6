package sim

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/mesh"
	"hearsay/internal/core/read/group"
	"hearsay/internal/core/send/outbox"
	"hearsay/lab/internal/sim/internal/judge"
)

// A host runs the real consumer group logic, as package node does. The member programs for the fault search are in
// worker.go.

// workplace holds the consumer group members at one run of a peer.
type workplace struct {
	*group.Peer
	workers []*Worker // The workers that have not ended, oldest first.
}

// JudgeGroup enables the checks of the Workers' work. All Workers must belong to one group, which reads the events of
// the given topic.
func (w *World) JudgeGroup(topic string) {
	w.hasGroup = true
	w.judge.JudgeGroup(topic)
}

// watchReach has the judge sample the links from now on, for as long as any peer runs.
func (w *World) watchReach() {
	if w.samplesReach {
		return
	}
	w.samplesReach = true
	w.After(judge.ReachEvery, func() {
		w.samplesReach = false
		w.judge.SampleReach()
		if slices.ContainsFunc(w.hosts, (*Host).Alive) {
			w.watchReach()
		}
	})
}

// Member is a consumer group member whose program polls for work. The member ends when its peer's run ends.
type Member struct {
	host   *Host
	member *group.Member
	jobs   []journal.Message // The messages that the member has taken and not acknowledged.
}

// Join makes a program join a consumer group at a running peer.
func (h *Host) Join(options group.Options) (*Member, error) {
	member, err := h.join(options, func() {})
	if err != nil {
		return nil, err
	}
	h.perform()
	return &Member{host: h, member: member}, nil
}

// Work acknowledges as many of the member's oldest messages as the argument confirm says. It returns the remaining
// unacknowledged messages, followed by new ones.
func (m *Member) Work(confirm int) ([]journal.Message, group.State) {
	h := m.host
	m.member.Confirm(h.local(), confirm)
	m.jobs = m.member.Take(h.local(), m.jobs[min(confirm, len(m.jobs)):])
	h.perform()
	return m.jobs, m.member.State()
}

// Leave ends the member. Other members get its unacknowledged messages.
func (m *Member) Leave() {
	m.member.Leave()
	m.host.perform()
}

// leastBytes is the size of a real peer's table of values at the lowest --retain-bytes. The peer's log of transient
// messages has the same size.
const leastBytes = 256 << 10

// needsRoomForGroup reports whether the simulation has a consumer group, and gives this host a smaller log than a real
// peer can have. The table of values and the log of transient messages normally shrink with the log. Here they must
// stay at leastBytes, or the group's state for its twelve shards would not fit.
func (h *Host) needsRoomForGroup() bool {
	return h.w.hasGroup && h.memory()/mesh.TransientShare < leastBytes
}

// join adds a member to a consumer group. The caller must call h.perform afterward.
func (h *Host) join(options group.Options, changed func()) (*group.Member, error) {
	if !h.running() || h.stopping {
		return nil, fmt.Errorf("%s does not run, or has no consumer groups", h.Name)
	}
	if h.attendance == nil {
		h.attend()
	}
	h.openWorkplace()
	h.judge.NoteJoining()
	h.publisher.publishIfQueued() // A new group must start after the messages that were already sent.
	return h.workplace.Join(h.local(), options, changed)
}

func (h *Host) openWorkplace() {
	if h.workplace == nil {
		h.workplace = &workplace{Peer: group.NewPeer(group.Config{
			Self: h.mesh.TransientSelf(), Name: h.Name, Log: h.mesh.Log(), Presence: h.attendance.State, Retain: h.retain(),
			HasValues: h.valuesReadable, Set: h.setRecord, Report: h.reportGroup,
			HasSynced: func(revision uint64) bool { return h.disk == nil || h.mesh.Log().ValueFeeder().Has(revision) },
		})}
	}
}

func (h *Host) setRecord(_ time.Time, post *outbox.Post) error {
	_, err := h.publisher.submit(*post, false)
	if errors.Is(err, ErrValuesUnknown) {
		return outbox.ErrBusy
	}
	if err == nil && h.w.hasGroup {
		if start := h.judge.NoteGroupRecord(post); start > 0 && len(h.w.watch) > 0 {
			h.w.observe(h, &Observation{Worked: fmt.Sprintf("sets start %d to %d bytes", start, len(post.Text))})
		}
	}
	return err
}

func (h *Host) reportGroup(report group.Report) {
	if len(h.w.watch) > 0 {
		h.w.observe(h, &Observation{Worked: fmt.Sprintf("reports of its group: %d missed, %d gaps, error %v", report.Missed, report.Gaps, report.Err)})
	}
	if h.w.users != nil {
		h.w.users.noteKnownLoss(h, "the group", report.Known())
	}
	if h.w.users != nil && report.Missed+report.Gaps > 0 {
		h.w.users.warn(h, "the group", cmp.Or(string(report.Cause), "missed"))
	}
	if h.w.hasGroup {
		h.w.judge.NoteGroupLosses(report.Missed, report.Gaps)
	}
}

// tendGroups lets the peer's consumer groups do their pending work, and reports whether they have queued a message to
// publish.
func (h *Host) tendGroups() (wrote bool) {
	if !h.attends() || h.down {
		return false
	}
	if h.w.hasGroup { // A peer without members answers the inquiries of other peers.
		h.openWorkplace()
	}
	wrote = h.workplace != nil && h.workplace.Tend(h.local())
	if wrote {
		h.judge.NoteJoining() // The answer to an inquiry is a name too, like that of a member.
	}
	return wrote
}

// stopGroups ends the consumer group members of a peer that shuts down gracefully.
func (h *Host) stopGroups() {
	if h.workplace != nil {
		h.workplace.Stop(h.local(), group.ErrLeft)
		h.attendance.ReleaseAll()
		for _, k := range h.workplace.workers {
			k.judge.NotePeerStopping()
		}
		h.endWorkers()
	}
}

// endWorkers ends the worker programs when their peer's run ends.
func (h *Host) endWorkers() {
	for h.workplace != nil && len(h.workplace.workers) > 0 {
		h.workplace.workers[0].end()
	}
	h.workplace = nil
}
