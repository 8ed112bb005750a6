package watch

import (
	"hearsay/lab/fleet"
	"hearsay/lab/internal/maelstrom"
)

// This file books the reads of Maelstrom's nodes. A read shows which values a node has, and a later one may show less.

// Why a hop is no delivery.
const (
	notListed = "a message has brought it, but no read has listed it"
	unlisted  = "a read listed it, and a later one did not"
)

// nodeReported takes an event that says that a node has a value, lacks it, or has refused it.
func (led *ledger) nodeReported(e *fleet.Event) {
	if msg := led.messages.get(e.Message.ID); msg != nil {
		led.nodeAnswered(msg, e)
		led.messages.reopen(msg, led.env.now)
	} else if e.Kind == fleet.Delivered {
		led.deliveredForgotten(led.roster.placeOrNew(e.Peer))
	}
}

func (led *ledger) nodeAnswered(msg *message, e *fleet.Event) {
	at := runRef{e.Peer, e.Run}
	if at == msg.origin {
		msg.refused = e.Kind == maelstrom.Refused && !msg.listed
		msg.listed = e.Kind == fleet.Delivered || e.Kind == maelstrom.Refused && msg.listed
		msg.originLacks = !msg.listed
		return
	}
	h := led.messages.hopOrNew(msg, at)
	if e.Kind == maelstrom.Lacks {
		h.dropReason = unlisted
		led.measures.delivered--
		return
	}
	h.reported = true
	h.dropReason = ""
	h.at = e.At
	h.links = e.Message.Hops
	led.measures.delivered++
}

// takeNodeSpan takes from where a value came. From is zero if only a read has shown it.
func (h *hop) takeNodeSpan(from runRef, kind string) {
	h.kind = kind
	h.from = from
	h.traced = true
	h.how = howMessage
	if from == (runRef{}) {
		h.how = howRead
	}
	if !h.reported {
		h.dropReason = notListed
	}
}
