package watch

import (
	"slices"
	"time"

	"hearsay/peer/wire"
)

// tally counts how many peers stand to a message in each way.
type tally [standings]int

func (m *Model) tally(msg *message) (t tally) {
	m.stand(msg, func(_ *place, _ *run, what standing) { t[what]++ })
	return t
}

// missing counts the peers that are owed the message and lack it.
func (t *tally) missing() int { return t[isDue] + t[isBlocked] + t[isExpired] }

func (t *tally) expired() int { return t[isExpired] + t[wasUnserved] }
func (t *tally) pending() int { return t[isBlocked] + t[isUnserved] }

// unserved counts the peers that lack the message and are owed nothing, since they cannot be dialled.
func (t *tally) unserved() int { return t[isUnserved] + t[wasUnserved] }

// overdue reports whether a message is lost to the peers that should have it by now. After a cut or a pause, it has its
// time anew.
func (m *Model) overdue(msg *message) bool {
	since := msg.said
	if n := len(m.network); n > 0 && m.network.last().Whole() {
		since = later(since, m.network[n-1].from)
	}
	for _, p := range m.places {
		if n := len(p.pauses); n > 0 && !p.Paused {
			since = later(since, p.pauses[n-1].from)
		}
		if msg.saved || m.nodes {
			since = later(since, p.Started)
		}
	}
	return m.now.Sub(since) > lateAfter || !m.nodes && m.kept(msg).until.IsZero()
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// Balance is the lab's count for the present run of one peer. The peer's own counters must agree with it.
type Balance struct {
	Peer       int
	Published  int // with copies of values, as the peer counts
	Delivered  int // likewise
	Unexpected int // further deliveries, which should not have been made
	Lacking    int // messages that the figures count as lost, expired or pending at this peer
	Skipped    int // those that it lacks between two that it delivered of the same publisher: it must know of them
	Excused    int // other messages that it lacks: they are older than its run, or died with their publisher
	Unseen     int // of Excused: the peer may have taken them after their time to live, and its readers show none of those
}

// Balances returns one for each peer that is running, from the messages that are remembered.
func (m *Model) Balances() []Balance {
	all := make([]Balance, len(m.places))
	spans := map[stream]seqSpan{}
	for _, msg := range m.messages.order {
		if !msg.sure || msg.transient {
			continue
		}
		_, seq, err := wire.ParseMessageID(msg.id)
		m.stand(msg, func(p *place, _ *run, what standing) {
			b := &all[p.Number-1]
			present := runRef{p.Number, p.Run}
			// A message from the instant of a restart can be at both runs, of which stand tells of one.
			h := msg.hopTo(present)
			switch {
			case msg.origin == present:
				b.Published++
			case h != nil && h.delivery() && !h.recovered && (h.event || !m.cfg.Own):
				b.Delivered++
				if err == nil { // peers of another system do not number their messages
					s := stream{msg.origin, p.Number}
					spans[s] = spans[s].with(seq)
				}
			case what == outlived && !m.cfg.Own:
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
	for i, p := range m.places {
		m.addCopies(&all[i], p, spans)
	}
	for s, span := range spans {
		all[s.to-1].Skipped += int(span.last - span.first + 1 - span.count)
	}
	for i := range all {
		all[i].Peer = i + 1
		all[i].Unexpected = m.places[i].unexpected
	}
	return slices.DeleteFunc(all, func(b Balance) bool { return !m.known(b.Peer).running() })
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
