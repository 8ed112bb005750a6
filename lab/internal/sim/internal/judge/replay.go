package judge

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/log/lack"
	"hearsay/internal/core/wire"
)

// This file judges reads by time. Each such read must end, and must either return all messages in its time range or
// warn that it may be incomplete.

// Range is the part of the log that a read by time asks for.
type Range struct {
	Since, Until time.Duration // The time range, by the World's clock. FromStart overrides Since.
	FromStart    bool          // The range has no lower bound.
	Filters      []wire.Filter
}

// Replay is the judge's record of one read by time, at one run of a peer.
type Replay struct {
	host  *Host
	run   uint32
	asked Range
	began time.Duration
	last  map[int]uint64
	read  holdings
	over  bool // The read has ended, or its program has disconnected.
}

// NewReplay records that a read by time begins at the host.
func (h *Host) NewReplay(asked Range) *Replay {
	w := h.w
	r := &Replay{host: h, run: h.run, asked: asked, began: w.now, last: map[int]uint64{}, read: holdings{}}
	w.replays = append(w.replays, r)
	w.armed.Note("short", false)
	return r
}

// NoteUnsubscribed records that all subscriptions at the host are closed, so its reads by time need not end.
func (h *Host) NoteUnsubscribed() {
	for _, r := range h.w.replays {
		r.over = r.over || r.host == h
	}
}

// NoteRead checks a message that the read has returned. It returns false if the message is not in the ledger.
func (r *Replay) NoteRead(m *journal.Message) bool {
	w := r.host.w
	k, known := w.Ledger.byName[m.Origin]
	x := sentMessage{k, m.Seq}
	switch {
	case m.Kept: // Retained values are checked in values.go.
		return true
	case !known || m.Seq > uint64(len(w.Ledger.Speakers[k].Messages)):
		w.violateAt(r.host, nil, 0, "unexpected", fmt.Sprintf("%v gets %s, which no peer published", r, m.ID()))
		return false
	case !r.matches(w.message(x)):
		r.violate(x, "unexpected", "gets %s, which no filter matches")
	case m.Seq <= r.last[k]:
		r.violate(x, "order", "gets %s twice, or after a later one")
	}
	r.last[k] = m.Seq
	r.read[x] = true
	return true
}

// Count is the number of messages that the read has returned, without retained values.
func (r *Replay) Count() int { return len(r.read) }

// NoteEnd records the end of the read. cause is why the peer has called the result incomplete, if it has. lost says
// whether it has reported missed messages or a gap. A read whose only fault is lack.Expired succeeds, so that cause
// excuses only the expired messages. A read with lack.Vanished succeeds too, and that cause excuses
// nothing, unless it stands for a peer that is alone.
func (r *Replay) NoteEnd(cause lack.Cause, lost bool) {
	r.over = true
	switch {
	case cause == "", cause == lack.Vanished && len(r.host.links) > 0:
		r.judgeWhole(r.expected())
	case cause == lack.Expired && !lost && len(r.host.links) > 0:
		kept := r.expected()
		maps.DeleteFunc(kept, func(x sentMessage, _ bool) bool { return !r.host.shouldKeep(r.host.w.message(x)) })
		r.judgeWhole(kept)
	}
}

func (r *Replay) matches(m *Message) bool {
	return len(r.asked.Filters) == 0 || slices.ContainsFunc(r.asked.Filters, func(f wire.Filter) bool { return m.topic != "" && f.Match(m.topic) })
}

// judgeWhole checks that a read which has ended without a warning has the expected messages.
func (r *Replay) judgeWhole(expected holdings) {
	h := r.host
	w := h.w
	if len(h.links) == 0 {
		w.violateAt(h, nil, 0, "short", fmt.Sprintf("%v ends without a warning, although the peer is alone", r))
		return
	}
	for _, x := range expected.inOrder() {
		if m := w.message(x); m.event && r.matches(m) && r.covers(m) && w.armed.Note("short", true) && !r.read[x] {
			r.violate(x, "short", "ends without a warning, and without %s")
			return
		}
	}
}

// expected lists the messages that the read must return if they match its filters and time range. These are the
// messages that this peer, or any host that it knows of, had when the read was due to end. If the range has a start
// time, the list also has the messages that this peer has delivered or that have expired. The read must warn if it
// cannot return them.
func (r *Replay) expected() holdings {
	h := r.host
	w := h.w
	due := max(r.began, r.asked.Until)
	all := h.heldSince(due)
	for _, other := range h.siteMates() {
		maps.Copy(all, other.disk.storedSince(due))
	}
	if r.asked.FromStart { // Such a read asks only for the messages that this peer should retain.
		maps.DeleteFunc(all, func(x sentMessage, _ bool) bool { return !h.shouldKeep(w.message(x)) })
		return all
	}
	for k, s := range w.Ledger.Speakers {
		for i := range s.Messages {
			x := sentMessage{k, uint64(i + 1)}
			delivered := k < len(h.heard) && h.heard[k].has(x.seq) && h.arrivals[x] < due
			expired := r.began-s.Messages[i].At > h.retain()+w.ages.drifted(h.retain()) && s.Messages[i].Heard > 0
			if delivered || expired {
				all[x] = true
			}
		}
	}
	return all
}

// covers reports whether m was clearly published within the read's time range. It allows for the error that a message's
// age gains from peer to peer.
func (r *Replay) covers(m *Message) bool {
	w := r.host.w
	slack := time.Millisecond + w.ages.drifted(w.now-m.At+time.Second)
	earliest, latest := w.guesses.datesOf(m)
	begun := r.asked.FromStart || earliest-slack-w.ages.overaged() > r.asked.Since
	return begun && latest+slack+w.ages.underaged() < r.asked.Until
}

func (r *Replay) String() string {
	return fmt.Sprintf("the read by time that began at %s at %v", r.host.Name, r.began)
}

// violate reports a violation. The format what has one %s for the name of message x.
func (r *Replay) violate(x sentMessage, rule, what string) {
	w := r.host.w
	w.violateAt(r.host, w.Ledger.Speakers[x.speaker], x.seq, rule, r.String()+" "+fmt.Sprintf(what, w.nameOfMessage(x)))
}

// Unended returns a violation if some read by time has not ended. Otherwise it returns nil.
func (w *World) Unended() *Violation {
	for _, r := range w.replays {
		if h := r.host; !r.over && h.alive && h.run == r.run {
			return &Violation{Rule: "unended", Host: h, What: fmt.Sprintf("%v has not ended", r)}
		}
	}
	return nil
}

// underaged returns how much newer than its real age a message may seem. Peers do not count a message's time on the
// network or in a connection's queue. A message passes each peer at most once.
func (j *ageJudge) underaged() (sum time.Duration) {
	for _, h := range j.w.hosts {
		sum += h.longestTransit
	}
	return sum
}

func (w *World) nameOfMessage(x sentMessage) string {
	return fmt.Sprintf("number %d of %s", x.seq, w.Ledger.Speakers[x.speaker].name)
}
