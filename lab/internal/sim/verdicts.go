package sim

import (
	"fmt"
	"time"

	"hearsay/internal/quantity"
)

// This file has the public methods by which a scenario asks for a verdict. The rules are in package internal/judge.

type Missing struct {
	Host    *Host
	Speaker *Speaker
	Seq     uint64
}

func (m Missing) String() string {
	return fmt.Sprintf("%s lacks number %d of %s", m.Host.Name, m.Seq, m.Speaker.name)
}

// Missing lists what is owed to peers that run now and was not delivered to them, up to most of them; the
// first result is how many there are. Siphoners are owed nothing.
func (w *World) Missing(most int) (count int, list []Missing) {
	count, found := w.judge.Missing(most)
	for _, m := range found {
		list = append(list, Missing{w.hostOf(m.Host), w.Ledger.speakerOf(m.Speaker.Origin), m.Seq})
	}
	return count, list
}

// Uncounted returns a peer that has missed messages and does not say so, and how many more than it says, or nil.
func (w *World) Uncounted() (h *Host, missed int) {
	record, missed := w.judge.Uncounted()
	return w.hostOf(record), missed
}

// NoteArrivals makes the World record when each peer receives each message. Replay, Await, HandOver and Traffic need
// that record. NoteArrivals must be called before any peer starts.
func (w *World) NoteArrivals() { w.judge.NoteArrivals() }

// Reckon records which messages the peers retain. From then on, a reader must get each such message that it expects, or
// be notified of its loss. Call Reckon when the mesh has healed and every reader is connected.
func (w *World) Reckon() { w.judge.Reckon() }

// Check looks at all of the tables of every peer that runs.
func (w *World) Check() { w.judge.Check() }

// Deliveries counts the deliveries to all living peers according to the simulator's ledger. Call it when the network is
// not partitioned, because a message that a partition still delays counts as lost.
func (w *World) Deliveries() quantity.Deliveries { return w.judge.Deliveries() }

// GivenUp counts the deliveries that were due and not made, and are owed no more: the messages are too old, or made room for
// others.
func (w *World) GivenUp() (count int) { return w.judge.GivenUp() }

// AllHeard reports whether each message that was ever said has reached a peer that still runs.
func (w *World) AllHeard() bool { return w.judge.AllHeard() }

// Overflown reports whether more was said than peers keep, or by more publishers than they remember.
func (w *World) Overflown() bool { return w.judge.Overflown() }

// Undisturbed reports whether the network neither loses nor delays packets, and the mesh has had time to recover from
// the last fault. The starts and stops of senders do not count as faults.
func (w *World) Undisturbed() bool { return w.judge.Undisturbed() }

// LastLinked is when a link last came up.
func (w *World) LastLinked() time.Duration { return w.judge.LastLinked() }

// Unmeshed is a violation if the mesh is not whole, or nil.
func (w *World) Unmeshed() *Violation { return w.violation(w.judge.Unmeshed()) }

// ShutOut returns a violation if a peer that cannot be dialled has no link, although it knows a peer with a free slot.
// Otherwise it returns nil.
func (w *World) ShutOut() *Violation { return w.violation(w.judge.ShutOut()) }

// Undelivered is a violation if something is owed to a peer and was not delivered, or nil.
func (w *World) Undelivered() *Violation { return w.violation(w.judge.Undelivered()) }

// UndeliveredUpTo is Undelivered for what was published up to a time. Where copies of values never end, some are always under way.
func (w *World) UndeliveredUpTo(until time.Duration) *Violation {
	return w.violation(w.judge.UndeliveredUpTo(until))
}

// Overdue is UndeliveredUpTo without the messages that wait behind one whose only copy a disk fault has destroyed.
func (w *World) Overdue(until time.Duration) *Violation { return w.violation(w.judge.Overdue(until)) }

// Unkept is a violation if a peer does not keep a message that others keep, however young the peer is; or nil.
func (w *World) Unkept() *Violation { return w.violation(w.judge.Unkept()) }

// FalseAlarm returns a violation if a reader got a gap although it missed nothing and the peers could know that.
// Otherwise it returns nil.
func (w *World) FalseAlarm() *Violation { return w.violation(w.judge.FalseAlarm()) }

// Unended returns a violation if some read by time has not ended. Otherwise it returns nil.
func (w *World) Unended() *Violation { return w.violation(w.judge.Unended()) }

// Unanswered returns a violation if a call of Await still waits at a peer that has a neighbor. Otherwise it returns
// nil.
func (w *World) Unanswered() *Violation { return w.violation(w.judge.Unanswered()) }

// Mislisted returns a violation while a peer that watches presence has a wrong list of tokens (announced names).
func (w *World) Mislisted() *Violation { return w.violation(w.judge.Mislisted()) }

// Partial returns a violation if h has different values than other. For any topic, h may instead have the value of a
// peer that cannot be dialled.
func (w *World) Partial(h, other *Host) *Violation {
	return w.violation(w.judge.Partial(h.judge, other.judge))
}

// Untold returns a check for unreported losses. The check returns a violation while a reader has neither got a message
// that is due now, nor been notified of its loss.
func (w *World) Untold() func() *Violation { return w.check(w.judge.Untold()) }

// Hidden returns a check for messages that a peer has but does not deliver. The check returns a violation while a
// reader lacks a message that is due now, and that its peer retains.
func (w *World) Hidden() func() *Violation { return w.check(w.judge.Hidden()) }

// Forgotten returns a check for durability. The check returns a violation while a reader lacks an acknowledged message
// that it expects, and that a peer in the healed mesh retains.
func (w *World) Forgotten() func() *Violation { return w.check(w.judge.Forgotten()) }

// Disagreement returns a check for convergence. The check returns a violation while peers or their readers differ in a
// value, or agree on one that is older than the newest that any peer has now.
func (w *World) Disagreement() func() *Violation { return w.check(w.judge.Disagreement()) }

// Unchatted returns a check for lost transient messages. The check returns a violation while a peer lacks a message
// that it must get within the given time.
func (w *World) Unchatted(within time.Duration) func() *Violation {
	return w.check(w.judge.Unchatted(within))
}

// Undone returns a check for unprocessed jobs. The check returns a violation while a job that the group must process by
// now is neither acknowledged nor reported as lost.
func (k *Worker) Undone() func() *Violation { return k.host.w.check(k.judge.Undone()) }
