package judge

import (
	"fmt"
	"slices"

	"hearsay/internal/core/wire"
	"hearsay/internal/quantity"
)

// This file checks the delivery guarantee from a reader's point of view. If a send has succeeded, every reader that
// expects the message must either receive it or be notified of its loss. A notice is a count of missed messages, or a
// gap, which means that an unknown number may be lost. No count may be too high (missed.go), and no gap may be false
// (alarm.go). The checker, called the judge, observes everything itself and trusts no peer.
//
// A loss may go unreported only if no protocol could detect it: no trace of the message has reached the reader, and no
// surviving disk has had the message (survivors.go). allowances.go lists all permitted exceptions.

// tableOrigins is how many publishers a peer remembers.
const tableOrigins = 4096

// evidence holds the facts from which the checker decides which messages a reader must get, and which loss notices are
// justified.
type evidence struct {
	// announced holds, for each publisher, the highest sequence number that a neighbor has mentioned to the reader's
	// current peer.
	announced map[int]uint64
	// backfill lists the retained messages from before the start of a reader that asks for history.
	backfill []sentMessage
	// acquainted lists the peers that must be able to interpret the position which the reader saved when it
	// disconnected. noteLeave computes the list.
	acquainted []wire.ID
	// stays lists the periods that the reader has spent at its peers. The current one is last.
	stays []stay
	// full is true if the reader has resumed from a position (its resume cursor) that lacked marks at its peer.
	full bool
	// position holds what the checker has read from the reader's saved positions.
	position positionFacts
	// rewound is true if the reader has resumed and was then notified of a possible loss (a gap). Peers may then treat
	// the reader as one that wants all retained messages.
	rewound bool
}

// sentMessage identifies a published message: speaker is the publisher's index in Ledger.Speakers, and seq is the
// message's sequence number.
type sentMessage struct {
	speaker int
	seq     uint64
}

// Stream is what the judge remembers of the frames in one direction of a connection. The zero value is a new stream.
type Stream struct {
	inLane bool                // The frames are those of transient messages.
	names  map[int]wire.Origin // The origins, by the numbers that the writer has given them.
}

// NoteFrames decodes the complete frames that a peer has received on a connection. The peer's readers must receive, or
// be notified of, every message that these frames mention.
//
// If World.NoteArrivals was called, NoteFrames returns the size of the messages among the frames, and the size of those
// that this run already had.
func (h *Host) NoteFrames(p *Stream, conn wire.Conn, frames []byte) (size, wasted quantity.Bytes) {
	w := h.w
	if len(w.readers) == 0 && !w.notesArrivals {
		return 0, 0
	}
	var f wire.Frame
	for len(frames) > 0 {
		n, err := wire.Decode(frames, &f)
		if err != nil || n == 0 {
			break
		}
		frames = frames[n:]
		if f.Verb == wire.VerbLane {
			p.inLane = f.Flag
		}
		if p.inLane {
			continue // Transient messages have separate origins and sequence numbers.
		}
		if note, isNote := f.Note(); isNote {
			w.noteLacks(note)
			continue // A note is a protocol extension that reuses the ORIGIN frame type. It names no publisher.
		}
		switch f.Verb {
		case wire.VerbOrigin:
			named := f.Control.(*wire.Named)
			if p.names == nil {
				p.names = map[int]wire.Origin{}
			}
			p.names[named.Number] = named.Origin
		case wire.VerbMsg:
			h.named(conn, p.names[f.Msg.Number], f.Msg.Seq)
			if k, known := w.Ledger.byName[p.names[f.Msg.Number]]; known && w.notesArrivals {
				size += quantity.Bytes(n)
				if h.noteArrival(sentMessage{k, f.Msg.Seq}) {
					wasted += quantity.Bytes(n)
				}
			}
		case wire.VerbIHave, wire.VerbGap, wire.VerbFloor, wire.VerbSkip:
			if f.Verb == wire.VerbIHave && w.notesArrivals {
				h.toldBy[conn] = true
			}
			for _, m := range f.Marks {
				h.named(conn, p.names[m.Number], m.Seq)
			}
		}
	}
	return size, wasted
}

// named records that a frame on conn has mentioned a publisher's sequence number. The receiving peer's readers must then
// get that message or a loss notice. That does not apply if the connection is not an established link, because the peer
// may ignore the frame.
func (h *Host) named(conn wire.Conn, origin wire.Origin, seq uint64) {
	w := h.w
	k, known := w.Ledger.byName[origin]
	if !known {
		return
	}
	s := w.Ledger.Speakers[k]
	s.named = max(s.named, seq)
	if !slices.ContainsFunc(h.links, func(l linked) bool { return l.conn == conn }) {
		return
	}
	for _, r := range w.readers {
		if r.at == h {
			r.announce(k, seq)
		}
	}
}

func (r *Reader) announce(speaker int, seq uint64) {
	if r.announced == nil {
		r.announced = map[int]uint64{}
	}
	r.announced[speaker] = max(r.announced[speaker], seq)
}

// Reckon records which messages the peers retain. From then on, a reader must get each such message that it expects, or
// be notified of its loss. Call Reckon when the mesh has healed and every reader is connected.
func (w *World) Reckon() {
	if len(w.readers) > 0 || w.crew != nil {
		w.disks.noteSurvivors()
	}
	if len(w.readers) == 0 {
		return
	}
	w.reckonedAt = w.now
	for _, h := range w.hosts {
		if !h.longRunning() || h.firewalled {
			continue
		}
		keeps := h.keeps()
		for k, s := range w.Ledger.Speakers {
			for _, seq := range keeps[s.Origin] {
				w.reckon(sentMessage{k, seq})
			}
		}
	}
}

// reckon records that a peer in the healed mesh retains a message.
func (w *World) reckon(x sentMessage) {
	m := &w.Ledger.Speakers[x.speaker].Messages[x.seq-1]
	for _, r := range w.readers {
		r.announce(x.speaker, x.seq)
	}
	if m.reckoned || retentionEnds.grants(w.now-m.At > w.cfg.Retain/2) {
		return
	}
	m.reckoned = true
	m.surplus = w.Ledger.bytes-m.before > w.cfg.RetainBytes
	for _, r := range w.readers {
		if r.history && !r.after(m) && r.isHistory(m) {
			r.backfill = append(r.backfill, x)
		}
	}
}

// isHistory reports whether a message from before the reader's start was, at that start, within the retention time of
// the reader's first peer.
func (r *Reader) isHistory(m *Message) bool {
	return r.began >= 0 && r.began-m.At <= r.w.owedFor(r.firstPeer.retain())
}

// after reports whether a message was clearly published after the reader began.
func (r *Reader) after(m *Message) bool {
	return m.accepted() > r.began+r.w.ages.blurred(m.At)
}

// expects reports whether x was certainly published after the reader's start. Normally that needs a margin for clock
// drift. No margin is needed once the reader has read an earlier message from the same publisher, because peers then
// compare sequence numbers instead of times. The exception is a reader whose saved position had no room for all
// publishers.
func (r *Reader) expects(x sentMessage) bool {
	m := r.w.message(x)
	if r.after(m) {
		return true
	}
	if m.accepted() <= r.began || r.full || x.speaker >= len(r.heard) {
		return false
	}
	heard := &r.heard[x.speaker]
	first := uint64(1)
	if len(heard.gaps) > 0 && heard.gaps[0].first == 1 {
		first = heard.gaps[0].last + 1
	}
	return heard.last > 0 && first < x.seq
}

// sent reports whether the publishing program was told that its messages were sent. At a long-running peer, a
// successful Publish means that. A short-lived sender also needs Close to succeed.
func (s *Speaker) sent() bool { return !s.short || s.closedWell }

// reachedAll reports whether a message was delivered at every long-running peer that ran when it was published.
func (w *World) reachedAll(x sentMessage) bool {
	s := w.Ledger.Speakers[x.speaker]
	at := s.Messages[x.seq-1].At
	return !slices.ContainsFunc(w.Ledger.runs, func(run *Life) bool {
		if run.short || run == s.Life || run.begin > at || run.End >= 0 && run.End < at {
			return false
		}
		var heard []hearing
		if run.End < 0 {
			heard = run.Host.heard
		} else if run.heard != nil {
			heard = *run.heard
		}
		return x.speaker >= len(heard) || !heard[x.speaker].has(x.seq)
	})
}

// mayVanish reports whether x may be lost without any notice to a reader. The caller must have checked that the
// reader's peer has never heard of x.
func (w *World) mayVanish(x sentMessage) bool {
	if w.disks.isWitnessed(x) {
		return false
	}
	return diesWithPublisher.grants(!w.reachedAll(x)) || w.disks.diesUnseen(w.Ledger.Speakers[x.speaker], w.message(x))
}

// due lists the unread messages that the reader must either receive or have reported as lost.
func (r *Reader) due() []sentMessage {
	list := slices.Clone(r.backfill)
	for k, s := range r.w.Ledger.Speakers {
		traced := r.announced[k]
		if k < len(r.heard) {
			traced = max(traced, r.heard[k].last)
		}
		for i := range s.Messages {
			x := sentMessage{k, uint64(i + 1)}
			if !s.sent() || !r.expects(x) || r.has(k, x.seq) {
				continue
			}
			if x.seq <= traced || !r.w.mayVanish(x) {
				list = append(list, x)
			}
		}
	}
	return list
}

// Untold returns a check for unreported losses. It first lists the messages that each reader must get. The check
// returns a violation while a reader has neither got one of these nor been notified of its loss. A gap (a notice
// without a count) covers all messages published before it. A count of N missed messages covers N messages.
func (w *World) Untold() func() *Violation {
	due := make([][]sentMessage, len(w.readers))
	for i, r := range w.readers {
		if w.armed.Note("silent", r.isLinked()) {
			due[i] = r.due()
		}
	}
	return func() *Violation {
		for i, r := range w.readers {
			due[i] = slices.DeleteFunc(due[i], func(x sentMessage) bool {
				return r.has(x.speaker, x.seq) || r.gapAt >= w.Ledger.Speakers[x.speaker].Messages[x.seq-1].At
			})
			if r.toldOf(due[i]) || !r.isLinked() {
				continue
			}
			x := due[i][0]
			s := w.Ledger.Speakers[x.speaker]
			what := fmt.Sprintf("%s lacks %d messages, such as number %d of %s, but was notified of only %d missed messages and of no gap", r.name, len(due[i]), x.seq, s.name, r.missed)
			return &Violation{Rule: "silent", Host: r.at, From: s, Seq: x.seq, What: what}
		}
		return nil
	}
}

// isLinked reports whether the reader is connected to a peer. If that peer cannot be dialled, it must also have a link
// to a long-running peer.
func (r *Reader) isLinked() bool {
	if r.at == nil {
		return false
	}
	hasNeighbor := slices.ContainsFunc(r.at.links, func(l linked) bool { return r.at.neighbor(l) != nil })
	return !guestHasNoSlot.grants(r.at.firewalled && !hasNeighbor)
}

// inMesh reports whether the reader is connected to a peer that can be dialled. The checker requires deliveries only at
// such peers.
func (r *Reader) inMesh() bool { return r.at != nil && !guestHasNoSlot.grants(r.at.firewalled) }

// Hidden returns a check for messages that a peer has but does not deliver. It first lists the messages that each
// reader must get and that the reader's peer retains. The check returns a violation while a reader lacks one of these.
//
// A gap (a loss notice without a count) does not normally excuse such a message. hasOrMayPass has the exceptions. A
// count of N missed messages excuses N of the messages that the peer lacked at the time of the count.
func (w *World) Hidden() func() *Violation {
	due := make([][]sentMessage, len(w.readers))
	for i, r := range w.readers {
		if !r.inMesh() {
			w.armed.Note("hidden", false)
			continue
		}
		keeps := r.at.keeps()
		atStake := func(x sentMessage) bool {
			s := w.Ledger.Speakers[x.speaker]
			_, kept := slices.BinarySearch(keeps[s.Origin], x.seq)
			return kept && !retentionEnds.grants(w.now-s.Messages[x.seq-1].At > min(w.cfg.Retain, r.at.retain())/2)
		}
		w.armed.Note("hidden", r.mustRead(atStake))
		due[i] = slices.DeleteFunc(r.due(), func(x sentMessage) bool { return !atStake(x) })
	}
	return func() *Violation {
		for i, r := range w.readers {
			due[i] = slices.DeleteFunc(due[i], r.hasOrMayPass)
			if r.toldOf(due[i]) {
				continue
			}
			x := due[i][max(slices.IndexFunc(due[i], func(x sentMessage) bool { return !r.passable[x] }), 0)]
			s := w.Ledger.Speakers[x.speaker]
			what := fmt.Sprintf("%s has not read number %d of %s, which %s keeps", r.name, x.seq, s.name, r.at.Name)
			return &Violation{Rule: "hidden", Host: r.at, From: s, Seq: x.seq, What: what}
		}
		return nil
	}
}

func (r *Reader) hasOrMayPass(x sentMessage) bool {
	return r.has(x.speaker, x.seq) || r.evictedBeforeStart(x) || r.hasGapForClock(x) || r.hasGapForDoubt(x)
}

// mustRead reports whether atStake selects at least one message that the reader must receive, with no exception.
// Callers use it to count the simulations in which a rule could really have failed.
func (r *Reader) mustRead(atStake func(sentMessage) bool) bool {
	for k, s := range r.w.Ledger.Speakers {
		for i := range s.Messages {
			x := sentMessage{k, uint64(i + 1)}
			m := &s.Messages[i]
			if atStake(x) && s.sent() && r.after(m) && !r.passable[x] {
				return true
			}
		}
	}
	return false
}
