package watch

import (
	"cmp"
	"time"

	"hearsay/lab/fleet"
	"hearsay/lab/quantity"
)

// This file books what comes of data folders: acknowledgements, and messages that a peer has from before its start.

// saved takes the acknowledgement of a message that is on its publisher's disk.
func (led *ledger) saved(e *fleet.Event) {
	led.saves = true
	if led.messages.forgot(e.Message.ID) {
		return
	}
	msg := led.messageOrNew(e.Message.ID, e.At)
	msg.saved = true
	led.messages.touch(msg, e.At)
}

// recovered takes word that a peer has a message from before its start. It counts as a delivery if no earlier run had it.
func (led *ledger) recovered(e *fleet.Event) {
	p := led.roster.known(e.Peer)
	msg := led.messages.get(e.Message.ID)
	if p == nil || msg == nil || msg.transient {
		return
	}
	led.noteValue(p, msg)
	if msg.restoredBy == nil {
		msg.restoredBy = map[int]int{}
	}
	msg.restoredBy[p.Number] = cmp.Or(e.Run, p.Run)
	newcomer := len(p.runs) == 0 || p.runs[0].began.After(msg.publishedAt)
	if newcomer || msg.origin.number == p.Number || msg.runWithIt(p) != nil {
		return
	}
	h := led.messages.hopOrNew(msg, runRef{p.Number, e.Run})
	h.recovered = true
	h.dropReason = ""
	h.how = howCatchUp
	h.at = e.At
	h.links = e.Message.Hops
	led.measures.delivered++
	led.measures.slowest = max(led.measures.slowest, msg.since(e.At)) // the message may be in the figures already
	led.messages.touch(msg, e.At)
}

// deliveredAgain takes the delivery of a message that is older than the peer's run, and reports whether it was one. A program of
// another system prints such messages when it resumes. A peer delivers a late message that may have been published since its start,
// since it cannot tell that an earlier run had it.
func (led *ledger) deliveredAgain(p *place, msg *message, e *fleet.Event) bool {
	r := p.current()
	if !led.saves || r == nil || !msg.reported || msg.transient {
		return false
	}
	early := e.Run > r.number // a container may print before the fleet has told of its start
	late := e.Message.Late
	older := (r.number > 1 || late) && r.began.Sub(msg.publishedAt) > led.startDoubt()
	if !early && !older {
		return false
	}
	if late {
		led.receiptsOf(p).unexpected++ // the peer counts it as delivered
	}
	if msg.origin.number == p.Number || msg.runWithIt(p) != nil {
		if late {
			return true
		}
		led.measures.duplicated++
		led.events.note(Event{At: e.At, Kind: kindTwice, Peer: e.Peer, Text: "delivered " + quantity.Quote(msg.text, 40) + " again after its restart"})
		return true
	}
	led.checkOrder(p, msg, e)
	led.recovered(e)
	return true
}

// startDoubt is how much older than its run a message may be that a peer rightly delivers as a new one.
func (led *ledger) startDoubt() time.Duration {
	if led.env.foreign {
		return 0 // it resumes, so it has no such line to draw
	}
	return newborn
}

// reopenFor has the saved messages looked at again that a peer lacks which has just started again.
func (led *ledger) reopenFor(p *place, at time.Time) {
	if led.env.nodes {
		for _, msg := range led.messages.all() {
			led.messages.reopen(msg, led.env.now)
		}
	}
	if !led.saves || len(p.runs) < 2 {
		return
	}
	for _, msg := range led.messages.all() {
		if _, what := led.expected.standingAfterRestart(msg, p); what == isDue {
			led.messages.reopen(msg, at)
		}
	}
	led.messages.sortOpen()
	led.messages.recheckOpen() // its own messages can be had again
}
