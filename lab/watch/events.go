package watch

import (
	"time"

	"hearsay/lab/fleet"
	"hearsay/lab/quantity"
)

// Event is something that happened, for people. Lines of the peers' own logs are among them, with the kind log.
type Event struct {
	Number int       `json:"n"`
	At     time.Time `json:"-"`
	Stamp  float64   `json:"at"`
	Kind   string    `json:"kind"` // fleet.Kind's, and those below
	Peer   int       `json:"peer,omitempty"`
	Far    int       `json:"far,omitempty"`
	Peers  []int     `json:"peers,omitempty"`
	Text   string    `json:"text"`
	Took   float64   `json:"took_ms,omitempty"`
	Trace  string    `json:"trace,omitempty"`
}

// Kinds of Event beside the fleet's.
const (
	kindCaughtUp   = "catch-up"
	kindTwice      = "duplicated"
	kindOrder      = "out-of-order"
	kindUnexpected = "unexpected"
	kindOutOfReach = "out-of-reach"
	kindLeft       = "left"
	kindLog        = string(fleet.Log)
)

func (m *Model) Event(e fleet.Event) {
	m.begin(e.At)
	if m.nodes && m.nodeEvent(&e) {
		return
	}
	switch e.Kind {
	case fleet.Faulted:
		if e.Fault != nil {
			m.faulted(e.At, *e.Fault)
		}
		return
	case fleet.Leak:
		m.note(Event{At: e.At, Kind: string(e.Kind), Text: e.Reason})
		return
	case fleet.Said:
		if e.Message != nil {
			m.saidBy(&e)
		}
		return
	case fleet.Delivered:
		if e.Message != nil {
			m.deliveredAt(&e)
		}
		return
	case fleet.Copied, fleet.GotCopy, fleet.Saved, fleet.Recovered:
		m.aboutMessage(&e)
		return
	}
	p := m.place(e.Peer)
	if p == nil {
		return
	}
	// What an earlier run still had to say changes nothing now.
	if e.Run != 0 && e.Run < p.Run {
		return
	}
	note := Event{At: e.At, Kind: string(e.Kind), Peer: e.Peer}
	switch e.Kind {
	case fleet.Started:
		m.calm.end()
		run := e.Run
		if run == 0 { // an engine that does not count
			run = p.Run + 1
		}
		m.started(p, run, e.At) // which the fleet's own list may have told already
		m.identify(p, e.Far)
		note.Text = "started"
		if p.Run > 1 {
			note.Text = "started again"
		}
		if n := len(p.runs); n > 1 && e.Far != "" && p.runs[n-2].id == e.Far {
			note.Text = "answers again: it ran all the time"
		}
	case fleet.Ended:
		note.Text = m.ended(p, &e)
		if e.Reason == fleet.Silent {
			note.Kind = kindOutOfReach
		}
		if p.left {
			note.Kind = kindLeft
		}
	case fleet.Paused:
		m.pausedOrResumed(p, fleet.Pause, e.At)
		note.Text = "paused"
	case fleet.Resumed:
		m.pausedOrResumed(p, fleet.Resume, e.At)
		note.Text = "resumed"
	case fleet.LinkUp:
		note.Far = m.numberOf(e.Far)
		by := "it was"
		if e.Reason == "out" {
			by = p.called()
		}
		note.Text = "linked with " + m.farName(e.Far) + "; " + by + " dialled"
		if m.nodes {
			note.Text = "can reach its neighbor " + m.farName(e.Far)
		}
		m.linkUp(p, e.Far, e.Reason == "out", e.At)
	case fleet.LinkDown:
		note.Far = m.numberOf(e.Far)
		note.Text = "lost its link with " + m.farName(e.Far) + ": " + e.Reason
		m.linkDown(p, e.Far, e.Reason, e.At)
	case fleet.LinkEager, fleet.LinkLazy:
		if end := p.ends[e.Far]; end != nil {
			end.eager, end.told = e.Kind == fleet.LinkEager, e.At
			m.relink(p.Number, m.numberOf(e.Far))
		}
		note.Far = m.numberOf(e.Far)
		note.Text = "link with " + m.farName(e.Far) + " is " + string(e.Kind) + " now"
	case fleet.Rooted:
		p.root = e.Far
		m.moves.add(move{kind: stepRoot, peer: p.Number, far: e.Far, start: e.At, end: e.At})
		note.Far = m.numberOf(e.Far)
		note.Text = "follows " + m.farName(e.Far) + " as the root"
		if note.Far == e.Peer {
			note.Text = "is the root"
		}
	case fleet.Healed:
		if m.findHeal(e.Peer, e.At, e.Took) == nil {
			m.addHeal(Heal{Peer: e.Peer, Lost: []string{}, Took: quantity.MS(e.Took), Outcome: e.Reason, end: e.At}, e.At.Add(-e.Took))
		}
		note.Took, note.Text = quantity.MS(e.Took), healedText(&e)
	case fleet.Strange:
		m.measures.unexpected++
		note.Kind, note.Text = kindUnexpected, e.Reason
	case fleet.Log:
		note.Text = quantity.Cut(e.Reason, MaxText)
	case fleet.Missed:
		m.missedEvents += e.Count
		note.Text = "reported more than the lab could take: " + quantity.Count(int(e.Count), "event") + " are missing here"
	}
	m.note(note)
}

// aboutMessage takes the events that come of kept values and of disks.
func (m *Model) aboutMessage(e *fleet.Event) {
	switch {
	case e.Message == nil:
	case e.Kind == fleet.Saved:
		m.saved(e)
	case e.Kind == fleet.Recovered:
		m.recovered(e)
	default:
		m.copied(e)
	}
}

// ended takes the end of a run, and says it in words.
func (m *Model) ended(p *place, e *fleet.Event) string {
	how := fleet.FaultKind(e.Reason)
	if how != fleet.Kill && how != fleet.Stop {
		how = crash
	}
	if e.Reason == fleet.Silent {
		how = silence
	}
	if p.Alive {
		p.OutOfReach = how == silence
		how = m.died(p, how, e.At)
	}
	switch {
	case p.left:
		return "said goodbye and left"
	case how == fleet.Kill:
		return "was killed"
	case how == fleet.Stop:
		return "was stopped"
	case how == silence:
		return "is out of reach: the network to it is cut, or its machine is down"
	case e.Reason == fleet.Gone:
		return "has gone: nothing answers at its address"
	}
	return "ended by itself: " + e.Reason
}

func healedText(e *fleet.Event) string {
	switch e.Reason {
	case healSaturated:
		return "has all the links there are to be had, " + quantity.Time(e.Took) + " after a loss"
	case healAlone:
		return "is alone: no peer is left to dial"
	default:
		return "has its links again, " + quantity.Time(e.Took) + " after a loss"
	}
}

func (m *Model) farName(id string) string {
	if n := m.numberOf(id); n > 0 {
		return m.name(n)
	}
	return "a stranger (" + id[:min(len(id), 8)] + ")"
}

func (m *Model) note(e Event) {
	e.Stamp = millis(e.At)
	log := &m.events
	if e.Kind == kindLog {
		log = &m.logs
	}
	e.Number = log.add(e)
	log.at(e.Number).Number = e.Number
	if len(m.changes.events) < batchEvents {
		m.changes.events = append(m.changes.events, e)
	}
}
