package sim

import (
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
	"hearsay/lab/internal/sim/internal/judge"
)

// The judge keeps the ledger. The types in this file are its public copy, which refers to the machine's hosts. The
// machine updates the copy after each report that changes the ledger.

// Ledger is what was said and who heard it, as somebody who sees everything would know it. Its words are
// Jepsen's: a message that was acknowledged to its publisher and does not reach somebody to whom it is owed
// is lost; one that is delivered more than once is duplicated; one that nobody published is unexpected; one
// that nobody heard, because its publisher died with it, is never read; one that comes after the window in
// which it had to be kept is stale.
type Ledger struct {
	Speakers []*Speaker // runs of peers that published something

	Published  int
	Delivered  int
	Duplicated int
	OutOfOrder int
	Unexpected int
	Stale      int

	Acknowledged int // synced to their publishers' disks

	original *judge.Ledger
}

type Life struct {
	Host   *Host
	Run    uint32
	Origin wire.Origin
	End    time.Duration // negative while it lives
	Linked time.Duration // until when it had a link, once it has ended; negative if it never had one

	name string
}

// Speaker is a run that published, and what it said.
type Speaker struct {
	*Life
	Messages []Message // by sequence number, from 1
}

// Message is the record of one published message. At is when it was published, and Heard is the number of peers that
// have delivered it. Last and MaxHops are the latest time and the most hops of a delivery at a peer that can be dialled.
// Acknowledged says that its publisher has synced it.
type Message = judge.Message

func (l *Ledger) copyCounters() {
	o := l.original
	l.Published, l.Delivered, l.Acknowledged = o.Published, o.Delivered, o.Acknowledged
	l.Duplicated, l.OutOfOrder, l.Unexpected, l.Stale = o.Duplicated, o.OutOfOrder, o.Unexpected, o.Stale
}

// copyRun updates the Speaker of the host's latest run, if that run has published. The copy shares the records of the
// messages with the original, so a delivery needs no update here.
func (l *Ledger) copyRun(h *Host) {
	o, k := l.original.SpeakerOf(h.origin)
	if o == nil {
		return
	}
	if k == len(l.Speakers) {
		l.Speakers = append(l.Speakers, &Speaker{Life: &Life{}})
	}
	s := l.Speakers[k]
	*s.Life = Life{Host: h, Run: o.Run, Origin: o.Origin, End: o.End, Linked: o.Linked, name: h.Name}
	s.Messages = o.Messages
}

// speakerOf returns the run with the given origin, which must have published.
func (l *Ledger) speakerOf(origin wire.Origin) *Speaker {
	_, k := l.original.SpeakerOf(origin)
	return l.Speakers[k]
}

// Through says that all messages so far have arrived. Later ones are owed even if all together are more than peers keep.
func (l *Ledger) Through() { l.original.Through() }

// Publish says something at a host. The errors are the peer's own: its queue is full, or the text is too long.
func (h *Host) Publish(text []byte) (seq uint64, err error) {
	r, err := h.publisher.send(outbox.Post{Text: text})
	return r.Seq, err
}

func (h *Host) reportPublished(seq uint64, m *accepted) {
	w := h.w
	counted := h.judge.NotePublished(seq, &m.Post, m.at)
	w.Ledger.copyRun(h)
	w.Ledger.copyCounters()
	if counted && len(w.watch) > 0 {
		w.observe(h, &Observation{Published: seq})
	}
}

func (h *Host) reportDelivery(d *journal.Message) {
	w := h.w
	counted := h.judge.NoteDelivery(d)
	w.Ledger.copyCounters()
	if counted && len(w.watch) > 0 {
		w.observe(h, &Observation{Delivery: d})
	}
}

// NeverRead counts the messages that no peer but their publisher ever had.
func (l *Ledger) NeverRead() (n int) {
	for _, s := range l.Speakers {
		for i := range s.Messages {
			if s.Messages[i].Heard == 0 {
				n++
			}
		}
	}
	return n
}
