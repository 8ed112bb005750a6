package watch

import (
	"slices"
	"time"
)

const (
	// calmAfter is how long nothing is broken, and how long after the first message since then, until the tree that messages
	// take has formed. What is counted from then on is steady.
	calmAfter = 2 * time.Second
	// flight is how long a message may be on its way: one that was said so shortly before a fault may meet it.
	flight = 100 * time.Millisecond
)

// Counters are what peers count themselves, as far as figures are made of it.
type Counters struct{ Delivered, Duplicates, Announced uint64 }

func (c Counters) plus(d Counters) Counters {
	return Counters{c.Delivered + d.Delivered, c.Duplicates + d.Duplicates, c.Announced + d.Announced}
}

func (c Counters) minus(d Counters) Counters {
	return Counters{c.Delivered - d.Delivered, c.Duplicates - d.Duplicates, c.Announced - d.Announced}
}

// calm adds up what peers count while nothing is broken.
type calm struct {
	since  time.Time // nothing is broken since then, nor has a first message formed the tree; zero if something is
	spoken bool      // since then
	open   bool      // it is calm
	held   bool      // something is being done to the peers, of which events tell only once it has taken effect
	spells []spell   // in which it was; the last may be open
	base   Counters  // when the last one began,
	last   Counters  // and when peers were asked last

	total  Counters // of all spells that have ended
	lasted time.Duration

	stalled bool     // a message of the last spell took longer than flight
	prompt  Counters // of the spells that have ended without that
}

func (c *calm) end() {
	if c.open {
		s := c.spells[len(c.spells)-1]
		c.total, c.lasted = c.total.plus(c.last.minus(c.base)), c.lasted+s.until.Sub(s.from)
		if !c.stalled {
			c.prompt = c.prompt.plus(c.last.minus(c.base))
		}
	}
	c.since, c.open, c.spoken, c.stalled = time.Time{}, false, false, false
}

// noteDelivery notices a peer that the machine has not let run. To its neighbors that is a pause, and they graft around it.
func (c *calm) noteDelivery(said, at time.Time) {
	if !c.since.IsZero() && said.After(c.since) && at.Sub(said) > flight {
		c.stalled = true
	}
}

// Disturb says that something is about to be done to the peers, or that it has been done.
func (m *Model) Disturb(begins bool) {
	m.calm.end()
	m.calm.held = begins
}

// lookCalm sees whether it is calm, after peers were asked.
func (m *Model) lookCalm(now time.Time) {
	c := &m.calm
	// Once the mesh is whole, a link that only one end knows yet breaks nothing. A slow machine shows such links more often.
	broken := len(m.Parts()) > 1 || c.since.IsZero() && m.meshed() != ""
	if c.held || broken || !m.network.last().Whole() || slices.ContainsFunc(m.places, func(p *place) bool { return p.Paused }) {
		c.end()
		return
	}
	switch {
	case c.since.IsZero():
		c.since = now
	case !c.open && !slices.ContainsFunc(m.places, func(p *place) bool { return p.running() && p.said.at.Sub(c.since) < calmAfter }):
		// All have been asked by now, so that nothing from before counts.
		if len(c.spells) == maxSpells {
			c.spells = slices.Delete(c.spells, 0, 1)
		}
		c.open, c.base, c.spells = true, m.counters, append(c.spells, spell{now, now})
		fallthrough
	case c.open:
		c.spells[len(c.spells)-1].until, c.last = now, m.counters
	}
}

// firstSaid notes that a message was said: the first forms the tree.
func (m *Model) firstSaid(at time.Time) {
	if c := &m.calm; !c.spoken && !c.since.IsZero() {
		c.end()
		c.since, c.spoken = at, true
	}
}

func (m *Model) steady(msg *message) bool {
	return slices.ContainsFunc(m.calm.spells, func(s spell) bool { return !msg.said.Before(s.from) && msg.said.Before(s.until.Add(-flight)) })
}

// rates are the duplicates for each delivery, and the announcements in a second, while it was calm; negative if unknown.
// The duplicates of spells with a stall count only if there are no other spells, so that slow peers are judged too.
func (c *calm) rates() (rmr, announced float64) {
	all := *c
	all.end()
	counted := all.prompt
	if counted.Delivered == 0 {
		counted = all.total
	}
	rmr, announced = -1, -1
	if counted.Delivered > 0 {
		rmr = float64(counted.Duplicates) / float64(counted.Delivered)
	}
	if all.lasted > 0 {
		announced = float64(all.total.Announced) / all.lasted.Seconds()
	}
	return rmr, announced
}

type Fate struct {
	Number    int
	ID, Trace string
	Peer, Run int
	Said      time.Time
	Size      int
	Topic     string // empty for a plain message
	Kept      bool   // it sets or deletes a value
	Saved     bool   // its publisher has acknowledged it after a sync
	Steady    bool   // it was said while nothing was broken
	Owed      int    // deliveries, without those that a fault makes impossible for now
	Heard     []Delivery
	Last      time.Time // when the last peer had it that it was owed to; zero if none has
	Hops      int
	Missing   int      // of those owed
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

// Delivery is one delivery. One that was not owed is Extra.
type Delivery struct {
	Peer, Run int
	At        time.Time
	Hops      int
	Extra     bool
}

const maxLacking = 10

func (m *Model) Fates() (list []Fate) {
	for _, msg := range m.messages.order {
		if !msg.sure {
			continue
		}
		f := Fate{
			Number: msg.number, ID: msg.id, Trace: msg.trace.String(), Peer: msg.origin.number, Run: msg.origin.run,
			Said: msg.said, Size: msg.size, Steady: m.steady(msg), Untraced: m.untraced(msg),
			Topic: msg.topic, Kept: msg.kept, Saved: msg.saved, Transient: msg.transient, TTL: msg.ttl,
		}
		m.stand(msg, func(p *place, r *run, what standing) {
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
					f.Lacking = append(f.Lacking, p.called())
				}
			case isExpired, wasUnserved:
				f.Expired++
			case isBlocked, isUnserved:
				f.Pending++
			case outlived:
				f.Outlived++
			case passedBy:
				f.Missed++
			}
			if what.unserved() {
				f.Unserved++
			}
		})
		if msg.transient {
			f.excuseTransient()
		}
		f.Overdue = f.Missing > 0 && m.overdue(msg)
		list = append(list, f)
	}
	return list
}

// untraced says why the spans of a message are not one tree over all living peers that have it, or nothing.
func (m *Model) untraced(msg *message) string {
	if !msg.spanned {
		return "the trace lacks its publication"
	}
	for i := range msg.hops {
		h := &msg.hops[i]
		p := m.known(h.to.number)
		if !h.delivery() || h.recovered || p == nil || !p.Alive || p.Run != h.to.run || p.unreachable() {
			continue
		}
		if h.how == howRead {
			return "the lab saw the value in no message to " + p.called()
		}
		if !h.traced {
			return "the trace lacks the delivery at " + p.called()
		}
		// No trace is deeper than it has deliveries.
		at := h
		for range msg.hops {
			if at.from == msg.origin {
				break
			}
			if i := m.teller(msg, at); i >= 0 {
				at = &msg.hops[i]
			}
		}
		if at.from != msg.origin {
			return "the way back from " + p.called() + " does not lead to its publication"
		}
	}
	return ""
}

// Late says which deliveries are missing that nothing keeps from being made, or nothing.
func (m *Model) Late() string {
	count, first := 0, ""
	for _, msg := range m.messages.open {
		if m.unsaid(msg) {
			return m.sayer(msg) + " has not reported that it published message " + itoa(msg.number)
		}
		m.stand(msg, func(p *place, _ *run, what standing) {
			if what == isDue {
				if count++; count == 1 {
					first = p.called() + " lacks message " + itoa(msg.number) + " of " + m.sayer(msg)
					if m.nodes {
						first = p.called() + " lacks " + msg.text + ", given to " + m.sayer(msg)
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

// Meshed says why the running peers are not one good mesh, or nothing if they are, and when that changed last.
func (m *Model) Meshed() (why string, since time.Time) { return m.meshed(), m.measures.shaken }

func (m *Model) Totals() Counters { return m.counters }

// Wrong are the deliveries that should not have been: twice, out of order, or of what no peer said.
func (m *Model) Wrong() (list []Event) {
	for _, e := range m.events.list {
		if e.Kind == kindTwice || e.Kind == kindOrder || e.Kind == kindUnexpected {
			e.Text = m.name(e.Peer) + " " + e.Text
			list = append(list, e)
		}
	}
	return list
}

type Life struct {
	Peer, Run      int
	ID, How        string
	Started, Ended time.Time // Ended is zero while it lives
	Unreachable    bool
}

func (m *Model) Lives() (list []Life) {
	for _, p := range m.places {
		for _, r := range p.runs {
			list = append(list, Life{p.Number, r.number, r.id, r.how, r.began, r.ended, p.unreachable()})
		}
	}
	slices.SortStableFunc(list, func(a, b Life) int { return a.Started.Compare(b.Started) })
	return list
}
