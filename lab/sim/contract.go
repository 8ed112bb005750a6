package sim

import (
	"fmt"
	"slices"
	"time"

	"hearsay/peer/journal"
	"hearsay/peer/wire"
)

// The contract, as a reader sees it: a message whose sender was told "sent" reaches every reader that expects it, or that reader
// is told, by a count of missed messages or by a gap. And no gap is flagged where the mesh can plainly tell that nothing was
// missed. The judge sees everything, and believes no peer.
//
// One loss is excused, since no protocol could notice it: a peer that ran when the message was published never got it, and no
// trace of it has reached the reader. That peer truthfully says that it was there and saw nothing.

const (
	// tableOrigins is how many publishers a peer remembers, and positionOrigins how many a position surely names: of its 512
	// places, some are for other uses.
	tableOrigins    = 4096
	positionOrigins = 480
	// clockSlack is how much longer than a reader's absence a peer must have run to be plainly a witness of it.
	clockSlack = 3 * time.Second
)

// evidence is what the judge knows of a reader's situation.
type evidence struct {
	// announced is, by speaker, the last message that a neighbor has named to the reader's present peer.
	announced map[int]uint64
	// backfill is what the peers kept of the time before a reader of history began.
	backfill []sentMessage
	// acquainted are the peers that must know the position with which the reader went away.
	acquainted []wire.ID
	// unclear says that the reader began or resumed where the mesh may not be able to tell what it missed.
	unclear bool
	// unclearUntil is until when a fault makes its last resume unclear.
	unclearUntil time.Duration
	// resumed is when it last did.
	resumed time.Duration
	// fromDisk says that it did so at a peer whose disk knew its position.
	fromDisk bool
	// passable are the messages that a count of missed ones may have meant: the reader's peer lacked them when it was told.
	passable map[sentMessage]bool
	// dropped are the speakers for which a small position had no room. Only their messages may come again.
	dropped map[int]bool
}

// sentMessage names a message in the ledger.
type sentMessage struct {
	speaker int
	seq     uint64
}

// noteLeave notes which peers must know the position that the reader takes along: its own, and those that were linked to that,
// directly or not, for long enough to hear of the reader.
func (r *Reader) noteLeave() {
	w := r.w
	r.acquainted = []wire.ID{r.at.id}
	justMended := w.calm.stalled(w.Now()) > 0 && w.Now()-w.lastFault < settled
	if w.Now()-r.arrived < settled || w.calm.active || justMended || w.cfg.Loss > 0 {
		return
	}
	for i := 0; i < len(r.acquainted); i++ {
		for _, l := range w.byID[r.acquainted[i]].links {
			if w.byID[l.id].id == l.id && w.Now()-l.since > settled && !slices.Contains(r.acquainted, l.id) {
				r.acquainted = append(r.acquainted, l.id)
			}
		}
	}
}

// noteResume decides whether the mesh can plainly tell what the reader missed: its peer ran all the time, or has just started
// on a sound LAN among peers that all did.
func (r *Reader) noteResume(h *Host) {
	w := r.w
	witness := func(x *Host) bool {
		return x.begun() < r.left-clockSlack && !x.firewalled && slices.Contains(r.acquainted, x.id)
	}
	if w.Now()-r.left > w.cfg.Retain/2 {
		r.unclear = true
	}
	r.resumed = w.Now()
	r.fromDisk = h.remembers(r.acquainted)
	if witness(h) || r.fromDisk {
		return
	}
	witnesses := 0
	for _, x := range w.hosts {
		if x == h || !x.alive {
			continue
		}
		if x.sender != nil || x.stopping || !witness(x) {
			r.unclear = true
		}
		witnesses++
	}
	lan := w.cfg.Loss == 0 && w.cfg.Bandwidth == 0 && w.cfg.Latency.Max <= lanLatency && !w.cfg.NoMulticast && w.cfg.Domains == 1
	if witnesses == 0 || !lan || h.firewalled || w.calm.stalled(w.Now()) > 0 {
		r.unclear = true
	}
	r.unclearUntil = w.Now() + unrest
}

// noteDropped notes which of the publishers that the reader has read are not in the position from which it resumes.
func (r *Reader) noteDropped() {
	if r.dropped == nil {
		r.dropped = map[int]bool{}
	}
	for k := range r.heard {
		if r.heard[k].last > 0 && !r.sub.position.Has(r.w.Ledger.Speakers[k].Origin) {
			r.dropped[k] = true
		}
	}
}

// noteFault notes something that was done to the network or to a long-running peer.
func (w *World) noteFault() {
	w.lastFault = w.Now()
	for _, r := range w.readers {
		r.unclear = r.unclear || w.Now() < r.unclearUntil
	}
}

// overhear reads the whole frames that a peer has received. Its readers must learn of every message that these name.
func (w *World) overhear(p *pipe, frames []byte) {
	var f wire.Frame
	for len(frames) > 0 {
		n, err := wire.Decode(frames, &f)
		if err != nil || n == 0 {
			return
		}
		frames = frames[n:]
		if f.Verb == wire.VerbLane {
			p.inLane = f.Flag
		}
		if p.inLane {
			continue // transient messages have origins and numbers of their own
		}
		switch f.Verb {
		case wire.VerbOrigin:
			named := f.Control.(*wire.Named)
			if p.names == nil {
				p.names = map[int]wire.Origin{}
			}
			p.names[named.Number] = named.Origin
		case wire.VerbMsg:
			w.named(p, wire.Mark{Number: f.Msg.Number, Seq: f.Msg.Seq})
		case wire.VerbIHave, wire.VerbGap, wire.VerbFloor, wire.VerbSkip:
			for _, m := range f.Marks {
				w.named(p, m)
			}
		}
	}
}

// named notes that a frame has named a message. On a connection that is not a link, or no longer, the peer may ignore it.
func (w *World) named(p *pipe, m wire.Mark) {
	k, known := w.Ledger.byName[p.names[m.Number]]
	if !known || !slices.ContainsFunc(p.to.links, func(l linked) bool { return l.conn == p.toConn }) {
		return
	}
	for _, r := range w.readers {
		if r.at == p.to {
			r.announce(k, m.Seq)
		}
	}
}

func (r *Reader) announce(speaker int, seq uint64) {
	if r.announced == nil {
		r.announced = map[int]uint64{}
	}
	r.announced[speaker] = max(r.announced[speaker], seq)
}

// Reckon is called when the mesh is whole, and every reader reads. From now on no loss is excused of which a peer has a trace.
func (w *World) Reckon() {
	if len(w.readers) == 0 {
		return
	}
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

// reckon notes that a peer of the whole mesh keeps a message.
func (w *World) reckon(x sentMessage) {
	m := &w.Ledger.Speakers[x.speaker].Messages[x.seq-1]
	if m.reckoned || w.Now()-m.At > w.cfg.Retain/2 {
		return
	}
	m.reckoned = true
	for _, r := range w.readers {
		r.announce(x.speaker, x.seq)
		if r.history && !r.after(m) {
			r.backfill = append(r.backfill, x)
		}
	}
}

// after reports whether a message was clearly published after the reader began.
func (r *Reader) after(m *Message) bool {
	const clockEvery = 100 * time.Millisecond // as in package plumtree
	return m.At > r.began+r.w.drifted(r.w.Now()-m.At+clockEvery)
}

// sent reports whether the speaker's program was told "sent": by Publish at a long-running peer, or by Close.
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

// due lists the messages that the reader has not read, and must read or be told of.
func (r *Reader) due() []sentMessage {
	list := slices.Clone(r.backfill)
	for k, s := range r.w.Ledger.Speakers {
		traced := r.announced[k]
		if k < len(r.heard) {
			traced = max(traced, r.heard[k].last)
		}
		for i := range s.Messages {
			x := sentMessage{k, uint64(i + 1)}
			m := &s.Messages[i]
			if !s.sent() || !r.after(m) || r.has(k, x.seq) || r.looksOlder(k, x.seq) {
				continue
			}
			if x.seq <= traced || r.w.reachedAll(x) && !r.w.diesUnseen(s, m) {
				list = append(list, x)
			}
		}
	}
	return list
}

// Untold returns a function that is a violation as long as some reader lacks messages that are due now, and has not been told.
// A gap tells of all that was published before it. A count tells of so many messages.
func (w *World) Untold() func() *Violation {
	due := make([][]sentMessage, len(w.readers))
	for i, r := range w.readers {
		if r.at != nil && !r.at.firewalled {
			due[i] = r.due()
		}
	}
	return func() *Violation {
		for i, r := range w.readers {
			due[i] = slices.DeleteFunc(due[i], func(x sentMessage) bool {
				return r.has(x.speaker, x.seq) || r.gapAt >= w.Ledger.Speakers[x.speaker].Messages[x.seq-1].At
			})
			if uint64(len(due[i])) <= r.missed {
				continue
			}
			x := due[i][0]
			s := w.Ledger.Speakers[x.speaker]
			what := fmt.Sprintf("%s lacks %d messages, such as number %d of %s, and was told of %d and of no gap", r.Name, len(due[i]), x.seq, s.name, r.missed)
			return &Violation{Rule: "silent", Host: r.at, From: s, Seq: x.seq, What: what}
		}
		return nil
	}
}

// Hidden returns a function that is a violation as long as a reader lacks a message that is due now, and that its peer keeps.
// A gap does not excuse that, so a wrong clock cannot hide a message behind one. A count of missed messages excuses as many,
// of those that the peer lacked at the time. A reader whose position could not name all publishers may have passed any.
func (w *World) Hidden() func() *Violation {
	due := make([][]sentMessage, len(w.readers))
	for i, r := range w.readers {
		if r.at == nil || r.at.firewalled || w.crowded() {
			continue
		}
		keeps := r.at.keeps()
		due[i] = slices.DeleteFunc(r.due(), func(x sentMessage) bool {
			s := w.Ledger.Speakers[x.speaker]
			return !slices.Contains(keeps[s.Origin], x.seq) || w.Now()-s.Messages[x.seq-1].At > w.cfg.Retain/2
		})
	}
	return func() *Violation {
		for i, r := range w.readers {
			due[i] = slices.DeleteFunc(due[i], func(x sentMessage) bool { return r.has(x.speaker, x.seq) })
			j := slices.IndexFunc(due[i], func(x sentMessage) bool { return !r.passable[x] })
			if j < 0 && uint64(len(due[i])) <= r.missed {
				continue
			}
			x := due[i][max(j, 0)]
			s := w.Ledger.Speakers[x.speaker]
			what := fmt.Sprintf("%s has not read number %d of %s, which %s keeps", r.Name, x.seq, s.name, r.at.Name)
			return &Violation{Rule: "hidden", Host: r.at, From: s, Seq: x.seq, What: what}
		}
		return nil
	}
}

// noteMissed is called when the reader is told of missed messages.
func (r *Reader) noteMissed() {
	if r.passable == nil {
		r.passable = map[sentMessage]bool{}
	}
	keeps := r.at.keeps()
	for k, s := range r.w.Ledger.Speakers {
		for i := range s.Messages {
			seq := uint64(i + 1)
			if _, kept := slices.BinarySearch(keeps[s.Origin], seq); !kept && !r.has(k, seq) {
				r.passable[sentMessage{k, seq}] = true
			}
		}
	}
}

// noteGap is called when the reader is told of a gap. A peer that has started since the reader left, and lacks a message that
// the reader has read, cannot tell a power cut from a restore of its disk from a backup.
func (r *Reader) noteGap() {
	if r.w.power.disks == 0 || r.left == 0 || r.at.begun() < r.left || r.sub.cursor.Cause != journal.GapRestored {
		return
	}
	keeps := r.at.keeps()
	for k, heard := range r.heard {
		kept := keeps[r.w.Ledger.Speakers[k].Origin]
		r.unclear = r.unclear || heard.last > 0 && (len(kept) == 0 || kept[len(kept)-1] < heard.last)
	}
}

// crowded reports whether more was published than peers keep, or by more publishers than a position surely names. A publisher
// may take two of its places.
func (w *World) crowded() bool {
	speakers := len(w.Ledger.Speakers)
	return w.Overflown() || speakers >= positionOrigins || w.cfg.Limits > 0 && 2*speakers >= w.cfg.Limits
}

// FalseAlarm is a violation if a reader that has read everything was told of a gap, though the mesh could plainly tell; or nil.
func (w *World) FalseAlarm() *Violation {
	if w.crowded() || w.cfg.Limits > 0 || w.wrongClocks || w.drift > 0 || w.calm.stalled(w.Now()) > w.cfg.Retain/2 {
		return nil
	}
	for _, r := range w.readers {
		if r.missed > 0 && w.power.disks > 0 && !r.unclear && r.readAll() {
			what := fmt.Sprintf("%s has read every message, and was told that it missed %d", r.Name, r.missed)
			return &Violation{Rule: "alarm", Host: r.at, What: what}
		}
		if r.gapAt >= 0 && !r.unclear && r.lacksNothing() {
			what := fmt.Sprintf("%s has read every message, and was told of a gap at %v, though peers had run all the time", r.Name, r.gapAt)
			return &Violation{Rule: "alarm", Host: r.at, What: what}
		}
	}
	return nil
}

// readAll reports whether the reader has every message that was published since a little before it began.
func (r *Reader) readAll() bool {
	for k, s := range r.w.Ledger.Speakers {
		for i := range s.Messages {
			m := &s.Messages[i]
			if !r.has(k, uint64(i+1)) && (m.At >= r.began || !r.w.reachedAll(sentMessage{k, uint64(i + 1)})) {
				return false
			}
		}
	}
	return true
}
