package watch

import (
	"slices"

	"hearsay/peer/wire"
)

// Balance is the lab's count for the present run of one peer. The peer's own counters must agree with it.
type Balance struct {
	Peer       int
	Published  int // with copies of values, as the peer counts
	Delivered  int // likewise
	Unexpected int // further deliveries: of late messages from before the run, and those that should not have been made
	Lacking    int // messages that the figures count as lost, expired or pending at this peer
	Skipped    int // those that it lacks between two that it delivered of the same publisher: it must know of them
	Excused    int // other messages that it lacks: they are older than its run, or died with their publisher
	Unseen     int // of Excused: the peer may have taken them after their time to live, and its readers show none of those
}

// balances returns one for each peer that is running, from the messages that are remembered.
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
			// A message from the instant of a restart can be at both runs, of which stand tells of one.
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
	for i, p := range led.roster.all() {
		led.addCopies(&all[i], p, spans)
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

// stream is the messages of one publisher at one peer.
type stream struct {
	from runRef
	to   int
}

// seqSpan is the lowest and the highest of some sequence numbers, and how many they are.
type seqSpan struct{ first, last, count uint64 }

func (s seqSpan) with(seq uint64) seqSpan {
	if s.count == 0 {
		return seqSpan{seq, seq, 1}
	}
	return seqSpan{min(s.first, seq), max(s.last, seq), s.count + 1}
}
