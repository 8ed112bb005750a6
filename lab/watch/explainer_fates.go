package watch

import "time"

type Fate struct {
	Number    int
	ID, Trace string
	Peer, Run int
	Said      time.Time
	Size      int
	Topic     string // empty for a plain message
	Kept      bool   // it sets or deletes a value
	Saved     bool   // its publisher has acknowledged it after a sync
	Steady    bool   // it was published while nothing was broken
	Owed      int    // deliveries, without those that a fault makes impossible for now
	Heard     []Delivery
	Last      time.Time // when the last peer had it at which it was expected; zero if none has
	Hops      int
	Missing   int      // of Owed
	Lacking   []string // the first of the peers that should have it, and do not
	Overdue   bool     // those that are missing have had their time
	Untraced  string   // why its trace is not one tree over all peers that have it; empty if it is

	// Living peers that lack it, and are not counted in Owed.
	Expired  int // they were cut off or paused for longer than it was kept
	Pending  int // they still are, and it is still kept
	Unserved int // those of Expired and Pending that cannot be dialled
	Outlived int // its time to live ended first
	Missed   int // it is transient; then Missing, Expired and Pending are 0

	Transient bool
	TTL       time.Duration // 0 is none
}

// Everywhere reports whether the message reached all living peers that can be dialled.
func (f *Fate) Everywhere() bool {
	return f.Owed > 0 && f.Missing+f.Missed+f.Outlived == 0 && f.Expired+f.Pending == f.Unserved
}

// Delivery is one delivery. One that was not expected is Extra.
type Delivery struct {
	Peer, Run int
	At        time.Time
	Hops      int
	Extra     bool
}

const maxLacking = 10

func (xp *explainer) fates() (list []Fate) {
	for _, msg := range xp.messages.all() {
		if !msg.confirmed {
			continue
		}
		f := Fate{
			Number: msg.number, ID: msg.id, Trace: msg.trace.String(), Peer: msg.origin.number, Run: msg.origin.run,
			Said: msg.publishedAt, Size: msg.size, Steady: xp.steady.covers(msg), Untraced: xp.untraced(msg),
			Topic: msg.topic, Kept: msg.kept, Saved: msg.saved, Transient: msg.transient, TTL: msg.ttl,
		}
		xp.expected.eachStanding(msg, func(p *place, r *run, what standing) {
			switch what {
			case hasIt, hasExtra:
				h, extra := msg.hopTo(runRef{p.Number, r.number}), what == hasExtra || p.unreachable()
				f.Heard = append(f.Heard, Delivery{p.Number, r.number, h.at, h.links, extra})
				f.Hops = max(f.Hops, h.links)
				if !extra {
					f.Owed++
					if h.at.After(f.Last) {
						f.Last = h.at
					}
				}
			case isDue:
				f.Owed, f.Missing = f.Owed+1, f.Missing+1
				if len(f.Lacking) < maxLacking {
					f.Lacking = append(f.Lacking, p.displayName())
				}
			case isExpired, wasUnserved:
				f.Expired++
			case isBlocked, isUnserved:
				f.Pending++
			case ttlEnded:
				f.Outlived++
			case missedTransient:
				f.Missed++
			}
			if what.unserved() {
				f.Unserved++
			}
		})
		if msg.transient {
			f.excuseTransient()
		}
		f.Overdue = f.Missing > 0 && xp.expected.overdue(msg)
		list = append(list, f)
	}
	return list
}

// untraced says why the spans of a message are not one tree over all living peers that have it, or nothing.
func (xp *explainer) untraced(msg *message) string {
	if !msg.hasPublishSpan {
		return "the trace lacks its publication"
	}
	for i := range msg.hops {
		h := &msg.hops[i]
		p := xp.roster.known(h.to.number)
		if !h.delivery() || h.recovered || p == nil || !p.Alive || p.Run != h.to.run || p.unreachable() {
			continue
		}
		if h.how == howRead {
			return "the lab saw the value in no message to " + p.displayName()
		}
		if !h.traced {
			return "the trace lacks the delivery at " + p.displayName()
		}
		// No trace is deeper than it has deliveries.
		at := h
		for range msg.hops {
			if at.from == msg.origin {
				break
			}
			if i := msg.senderHop(at); i >= 0 {
				at = &msg.hops[i]
			}
		}
		if at.from != msg.origin {
			return "the way back from " + p.displayName() + " does not lead to its publication"
		}
	}
	return ""
}

// late says which deliveries are missing that nothing keeps from being made, or nothing.
func (xp *explainer) late() string {
	count, first := 0, ""
	for _, msg := range xp.messages.openMessages() {
		if xp.expected.unreported(msg) {
			return xp.roster.publisherName(msg) + " has not reported that it published message " + itoa(msg.number)
		}
		xp.expected.eachStanding(msg, func(p *place, _ *run, what standing) {
			if what == isDue {
				if count++; count == 1 {
					first = p.displayName() + " lacks message " + itoa(msg.number) + " of " + xp.roster.publisherName(msg)
					if xp.env.nodes {
						first = p.displayName() + " lacks " + msg.text + ", given to " + xp.roster.publisherName(msg)
					}
				}
			}
		})
	}
	if count == 0 {
		return ""
	}
	return itoa(count) + " deliveries are missing: " + first
}

// excuseTransient counts what peers lack of a transient message as missed, and in no figure of events.
func (f *Fate) excuseTransient() {
	f.Missed += f.Missing + f.Expired + f.Pending
	f.Owed -= f.Missing
	f.Missing = 0
	f.Lacking = nil
	f.Expired = 0
	f.Pending = 0
	f.Unserved = 0
}
