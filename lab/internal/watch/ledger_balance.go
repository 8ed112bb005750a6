package watch

import (
	"slices"

	"hearsay/internal/core/wire"
)

// Balance holds the lab's message counts for the current run of one peer. The peer's own counters must agree with them.
type Balance struct {
	Peer       int
	Published  int // messages published, as in the peer's counter
	Delivered  int // messages delivered, as in the peer's counter
	Unexpected int // other deliveries: late messages from before the run, and incorrect deliveries
	Lacking    int // messages that the figures count as lost, expired or pending at this peer
	Skipped    int // gaps between delivered messages of one publisher, which the peer must have detected
	Excused    int // other missing messages, which are older than the run or were lost with their publisher
	Unseen     int // the part of Excused that the peer may have received after the time to live, unseen by readers
}

// balances returns a Balance for each running peer, computed from the remembered messages.
func (led *ledger) balances() []Balance {
	all := make([]Balance, len(led.roster.all()))
	spans := map[stream]seqSpan{}
	for _, msg := range led.messages.all() {
		if !msg.confirmed || msg.transient {
			continue
		}
		_, seq, err := wire.ParseMessageID(msg.id)
		led.expected.eachStanding(msg, func(p *place, _ *run, what standing) {
			b := &all[p.Number-1]
			present := runRef{p.Number, p.Run}
			// Look up the current run directly. A message published while a peer restarts can reach both the old and
			// the new process, and eachStanding reports only one of them.
			h := msg.hopTo(present)
			switch {
			case msg.origin == present:
				b.Published++
			case h != nil && h.delivery() && !h.recovered && (h.reported || !led.env.cfg.Own):
				b.Delivered++
				if err == nil { // peers of another system do not number their messages
					s := stream{msg.origin, p.Number}
					spans[s] = spans[s].with(seq)
				}
			case what == ttlEnded && !led.env.cfg.Own:
				b.Excused++
				b.Unseen++
				if err == nil {
					s := stream{msg.origin, p.Number}
					spans[s] = spans[s].with(seq)
				}
			case what.missing(), what.unserved():
				b.Lacking++
			default:
				b.Excused++
			}
		})
	}
	for s, span := range spans {
		all[s.to-1].Skipped += int(span.last - span.first + 1 - span.count)
	}
	for i := range all {
		all[i].Peer = i + 1
		all[i].Unexpected = led.receiptsOf(led.roster.all()[i]).unexpected
	}
	return slices.DeleteFunc(all, func(b Balance) bool { return !led.roster.known(b.Peer).running() })
}

// stream identifies the messages of one publisher at one receiving peer.
type stream struct {
	from runRef
	to   int
}

// seqSpan summarizes a set of sequence numbers by the lowest, the highest and their count.
type seqSpan struct{ first, last, count uint64 }

func (s seqSpan) with(seq uint64) seqSpan {
	if s.count == 0 {
		return seqSpan{seq, seq, 1}
	}
	return seqSpan{min(s.first, seq), max(s.last, seq), s.count + 1}
}
