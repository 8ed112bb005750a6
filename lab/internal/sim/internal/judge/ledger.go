package judge

import (
	"fmt"
	"hash/maphash"
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
	"hearsay/internal/quantity"
)

// Ledger records what was published and who has delivered it. sim.Ledger explains its counters.
type Ledger struct {
	Speakers []*Speaker // runs of peers that published something

	Published  int
	Delivered  int
	Duplicated int
	OutOfOrder int
	Unexpected int
	Stale      int

	Acknowledged int // synced to their publishers' disks

	runs    []*Life
	byName  map[wire.Origin]int // in Speakers
	seed    maphash.Seed
	bytes   quantity.Bytes // published, with what it takes to keep them
	through quantity.Bytes // of these, how many had arrived everywhere when Through was called

	inCustody []*Speaker // senders whose message no long-running peer has yet
}

// Life is one run of a peer.
type Life struct {
	Host    *Host
	Run     uint32
	Origin  wire.Origin
	End     time.Duration // negative while it lives
	Linked  time.Duration // until when it had a link, once it has ended; negative if it never had one
	speaker int           // in Speakers, or -1

	name       string
	begin      time.Duration
	short      bool       // it is a sender's
	sendOnly   bool       // and takes no links
	closedWell bool       // it was closed, without an error
	heard      *[]hearing // its host's, once it has ended; kept only where there are readers
}

// Speaker is a run that published, and what it said.
type Speaker struct {
	*Life
	Messages []Message // by sequence number, from 1

	named uint64 // the last of them that a frame or a disk has named to any peer; complete only where there are readers
}

// Message is the record of one published message.
type Message struct {
	At      time.Duration // when it was published
	Heard   int           // peers that it was delivered to
	Last    time.Duration // when the last of them got it that can be dialled
	MaxHops int           // to any of these
	queued  time.Duration // how long before At it was accepted
	text    uint64
	size    int // of the text
	topic   string
	event   bool           // every reader of its topic gets it: it is no value or copy of one, and has no time to live
	before  quantity.Bytes // that had been published before it, by all

	Acknowledged bool // its publisher has said that it is synced

	lodged   bool // it was delivered at a long-running peer
	survived bool // a peer with a disk kept it in the whole mesh, however old it was
	reckoned bool // a peer of the whole mesh kept it
	surplus  bool // the later ones may have filled a log by then. A folder keeps a little beyond its limit, and no peer fetches that
}

// accepted decides which peers and readers a message is due at. One that was written ahead has that time after a restart.
func (m *Message) accepted() time.Duration { return m.At - m.queued }

// hearing is what one run has heard of one speaker: all up to last, but for the gaps.
type hearing struct {
	last    uint64
	gaps    []gap
	forgone []uint64 // the messages in the gaps that were awaited in vain, in order
}

type gap struct{ first, last uint64 }

func (h *hearing) has(seq uint64) bool {
	return seq <= h.last && !slices.ContainsFunc(h.gaps, func(g gap) bool { return g.first <= seq && seq <= g.last })
}

func (l *Ledger) begin(h *Host, origin wire.Origin) int {
	life := &Life{
		Host: h, Run: h.run, Origin: origin, End: -1, speaker: -1,
		name: h.Name, begin: h.begun(), short: h.sender != nil, sendOnly: h.sendOnly(),
	}
	if k, reused := l.byName[origin]; reused { // Only the planted bug ReuseEpoch does this.
		life.speaker = k
		l.Speakers[k].Life = life
	}
	l.runs = append(l.runs, life)
	return len(l.runs) - 1
}

// SpeakerOf returns the run with the given origin and its index in Speakers, or nil if that run has published nothing.
func (l *Ledger) SpeakerOf(origin wire.Origin) (*Speaker, int) {
	k, known := l.byName[origin]
	if !known {
		return nil, -1
	}
	return l.Speakers[k], k
}

// NotePublished records that the peer has published m, which its outbox accepted at the given time. It reports whether
// the message has the expected sequence number.
func (h *Host) NotePublished(seq uint64, m *outbox.Post, accepted time.Duration) bool {
	w := h.w
	l := &w.Ledger
	life := l.runs[h.origin]
	if life.speaker < 0 {
		life.speaker = len(l.Speakers)
		l.Speakers = append(l.Speakers, &Speaker{Life: life})
		l.byName[life.Origin] = life.speaker
		if life.short {
			l.inCustody = append(l.inCustody, l.Speakers[life.speaker])
		}
	}
	s := l.Speakers[life.speaker]
	if seq != uint64(len(s.Messages))+1 {
		w.violate("unexpected", fmt.Sprintf("%s published number %d after %d", h.Name, seq, len(s.Messages)))
		return false
	}
	s.Messages = append(s.Messages, Message{
		At: w.now, queued: w.now - accepted, text: maphash.Bytes(l.seed, m.Text), before: l.bytes,
		size: len(m.Text), topic: m.Topic, event: !m.Keep && !m.Hidden && m.TTL == 0,
	})
	l.Published++
	l.bytes += quantity.Bytes(len(m.Text) + keptBeside)
	return true
}

// NoteDelivery notes a delivery, and checks what must hold for each. It reports whether the ledger counts the delivery.
func (h *Host) NoteDelivery(d *journal.Message) bool {
	w := h.w
	l := &w.Ledger
	at := w.now
	k, known := l.byName[d.Origin]
	if !known || d.Seq == 0 || d.Seq > uint64(len(l.Speakers[k].Messages)) {
		l.Unexpected++
		w.violate("unexpected", fmt.Sprintf("%s delivered %s, which no peer published", h.Name, wire.MessageID(d.Origin, d.Seq)))
		return false
	}
	s := l.Speakers[k]
	m := &s.Messages[d.Seq-1]
	name := func() string { return fmt.Sprintf("number %d of %s", d.Seq, s.name) }
	switch {
	case s.Host == h && s.Run == h.run:
		w.violateAt(h, s, d.Seq, "unexpected", fmt.Sprintf("%s delivered %s to itself", h.Name, name()))
		return false
	case m.text != maphash.Bytes(l.seed, d.Text):
		l.Unexpected++
		w.violateAt(h, s, d.Seq, "unexpected", fmt.Sprintf("%s delivered %s with another text", h.Name, name()))
		return false
	}
	if k >= len(h.heard) {
		h.heard = append(h.heard, make([]hearing, len(l.Speakers)-len(h.heard))...)
	}
	r := &h.heard[k]
	if d.Seq <= r.last {
		if h.disk.mayTakeAgain(m) {
			return false
		}
		if r.has(d.Seq) {
			l.Duplicated++
			w.violateAt(h, s, d.Seq, "twice", fmt.Sprintf("%s delivered %s twice", h.Name, name()))
		} else {
			l.OutOfOrder++
			w.violateAt(h, s, d.Seq, "order", fmt.Sprintf("%s delivered %s after number %d", h.Name, name(), r.last))
		}
		return false
	}
	if d.Seq > r.last+1 {
		r.gaps = append(r.gaps, gap{r.last + 1, d.Seq - 1})
		seq := max(w.owedFirst(h, s), r.last+1)
		holds := cachedHolds()
		var givenUp []uint64
		for ; seq < d.Seq && (w.disks.ruined(k, seq) || h.mayGiveUp(sentMessage{k, seq}, holds)); seq++ {
			if !w.disks.ruined(k, seq) {
				givenUp = append(givenUp, seq)
			}
		}
		if seq < d.Seq && seq <= w.owedLast(k) {
			w.violateAt(h, s, seq, "skipped", fmt.Sprintf("%s delivered %s and passed over number %d", h.Name, name(), seq))
			return false
		}
		r.forgone = append(r.forgone, givenUp...)
		r.forgone = append(r.forgone, w.disks.forgone(h, k, r.last+1, d.Seq-1)...)
	}
	// A message cannot seem older than its publisher's previous one. If the peer was allowed to take that one for new, it
	// must deliver this one too.
	follows := lateMessageLooksNew.grants(r.last > 0 && d.Seq == r.last+1)
	r.last = d.Seq
	m.lodged = m.lodged || h.sender == nil
	w.ages.hops = max(w.ages.hops, d.Hops)
	if before := h.begun() - m.At; before > w.ages.mistaken() && !follows && !h.mayAwait(m) {
		w.violateAt(h, s, d.Seq, "history", fmt.Sprintf("%s delivered %s, which was published %v before it started", h.Name, name(), before))
		return false
	}
	if age := at - m.At; age > w.cfg.Retain+w.cfg.Retain/20+2*time.Second {
		l.Stale++
	}
	l.Delivered++
	m.Heard++
	if !h.options.Firewalled { // a siphoner hears it when it can
		m.Last = at
		m.MaxHops = max(m.MaxHops, d.Hops)
	}
	return true
}

// NoteAcknowledged records that the outbox considers a message saved.
func (h *Host) NoteAcknowledged(seq uint64) {
	l := &h.w.Ledger
	if k := l.runs[h.origin].speaker; k >= 0 && seq <= uint64(len(l.Speakers[k].Messages)) {
		l.Speakers[k].Messages[seq-1].Acknowledged = true
		l.Acknowledged++
	}
}
