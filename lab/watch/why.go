package watch

import (
	"fmt"
	"slices"
	"time"

	"hearsay/lab/fleet"
	"hearsay/lab/quantity"
)

// graftReason is how long before a graft the loss of an eager link may lie that made it necessary.
const graftReason = 5 * time.Second

func (m *Model) whyThisWay(msg *message, h *hop) string {
	p := m.known(h.to.number)
	if p == nil {
		return ""
	}
	if h.how == howRead {
		return "the lab saw the value in no message, so this is the time of the read"
	}
	if h.recovered || m.nodes && p.Run == h.to.run && p.Started.After(msg.said) {
		return "it got it after its start"
	}
	if s := p.pausedAt(msg.said); s != nil {
		return "it was paused" + lasted(*s)
	}
	apart := func(n fleet.Network) bool { return n.Apart(p.Number, msg.origin.number) }
	if s := m.network.spell(msg.said, apart); s != nil && msg.origin.number > 0 {
		return "the network between it and " + m.sayer(msg) + " was cut" + lasted(*s)
	}
	for _, n := range []int{msg.origin.number, p.Number} {
		if share, s := m.losing(n, msg.said); s != nil && h.how != howEager && !m.nodes {
			return share.String() + " of what " + m.name(n) + " sends was lost" + lasted(*s)
		}
	}
	switch h.how {
	case howGraft:
		if l := p.lostBefore(h.at, graftReason); l != nil {
			return fmt.Sprintf("its eager link to %s was lost %s", m.farName(l.far), fromSaid(l.at, msg.said))
		}
		if h.asked > 0 {
			return "asked for " + quantity.Time(h.asked) + " before it came"
		}
	case howCatchUp:
		if l := m.links[pairOf(p.Number, h.from.number)]; l != nil {
			if up := unixMillis(l.Since); up.After(msg.said) && !up.After(h.at) {
				return fmt.Sprintf("its link with %s came up %s", m.name(h.from.number), fromSaid(up, msg.said))
			}
		}
	}
	if h.held > 0 {
		return "held for " + quantity.Time(h.held) + ", until earlier ones had come"
	}
	return ""
}

// fromSaid is how long something was before or after a message was said.
func fromSaid(t, said time.Time) string {
	if t.After(said) {
		return quantity.Time(t.Sub(said)) + " after this was published"
	}
	return quantity.Time(said.Sub(t)) + " before"
}

func lasted(s spell) string {
	if s.until.IsZero() {
		return ""
	}
	return " for " + quantity.Time(s.until.Sub(s.from))
}

// lostBefore is the newest eager link that was lost within that time before t, or nil.
func (p *place) lostBefore(t time.Time, within time.Duration) *lostLink {
	for _, l := range slices.Backward(p.lost.list) {
		if l.eager && !l.at.After(t) && t.Sub(l.at) <= within {
			return &l
		}
	}
	return nil
}

// onItsWay is how long a message may take before its absence needs a reason.
const onItsWay = time.Second

// losing is the share that is lost of what a peer sends at some time, and for how long that was so; nil if nothing was.
func (m *Model) losing(peer int, t time.Time) (quantity.Share, *spell) {
	i := m.network.index(t)
	if i < 0 {
		return 0, nil
	}
	share := m.network[i].is.Loss[peer]
	return share, m.network.spell(t, func(n fleet.Network) bool { return share > 0 && n.Loss[peer] == share })
}

// lossBetween finds the loss that keeps a message from a peer: all that have it lose what they send, or the peer does.
func (m *Model) lossBetween(have []int, peer int) (loser int, share quantity.Share, s *spell) {
	for _, loser = range have {
		if share, s = m.losing(loser, m.now); s == nil {
			break
		}
	}
	if s == nil {
		loser = peer
		share, s = m.losing(peer, m.now)
	}
	return loser, share, s
}

// missing says why a peer does not have a message that it is owed, and whether it can still have it.
func (m *Model) missing(msg *message, p *place, what standing) Missing {
	if m.nodes {
		return Missing{Peer: p.Number, Name: p.called(), Why: m.whyNodeLacks(msg, p, what), Kept: []int{}, Later: what == isBlocked}
	}
	x := Missing{Peer: p.Number, Name: p.called(), Part: m.partOf(p.Number), Kept: []int{}, Later: what == isBlocked}
	since := func(t time.Time) { x.Since = &t }
	k := m.kept(msg)
	if x.Kept = append(x.Kept, k.by...); !k.until.IsZero() {
		x.Until = &k.until
	}
	h := msg.hopTo(runRef{p.Number, p.Run})
	away := func(peers func(int) bool) bool { return len(k.by) > 0 && !slices.ContainsFunc(k.by, peers) }
	loser, share, lossy := m.lossBetween(k.by, p.Number)
	switch {
	case p.Paused:
		x.Why = "paused"
		since(p.pausedAt(m.now).from)
	case m.onDisk(msg) != "":
		x.Why = m.onDisk(msg)
	case h != nil && h.drop != "":
		x.Why = "it dropped it: " + h.drop
	case away(func(n int) bool { return !m.Apart(n, p.Number) }):
		x.Why = "the network between it and the peers that have it is cut"
		since(m.network.spell(m.now, func(n fleet.Network) bool {
			return !slices.ContainsFunc(k.by, func(other int) bool { return !n.Apart(other, p.Number) })
		}).from)
	case lossy != nil && len(k.by) > 0:
		x.Why = share.String() + " of what " + m.name(loser) + " sends is lost"
		since(lossy.from)
	case away(func(n int) bool { return slices.Contains(x.Part, n) }):
		x.Why = "in another part than the peers that have it"
		if len(x.Part) == 1 {
			x.Why = "it has no link"
		}
		if s := m.partsPast.spell(m.now, func(part map[int]int) bool {
			return !slices.ContainsFunc(k.by, func(o int) bool { return part[o] > 0 && part[o] == part[p.Number] })
		}); s != nil {
			since(s.from)
		}
	case len(k.by) == 0:
		x.Why, x.Gone = "the peers that had it have ended, or no longer keep it", true
		if by := m.publisher(msg); by != nil && !by.ended.IsZero() && !msg.heard() {
			x.Why = m.name(msg.origin.number) + ", the only peer that had it, is dead"
			if by.how == string(silence) {
				x.Why = m.name(msg.origin.number) + ", the only peer that had it, is out of reach"
			}
			since(by.ended)
		}
	case m.now.Sub(msg.said) < onItsWay:
		x.Why = "on its way"
	default:
		with := slices.IndexFunc(k.by, func(n int) bool { return slices.Contains(x.Part, n) })
		x.Why = "no reason is known: " + m.name(k.by[with]) + ", in its part, has it"
	}
	return x
}

func (m *Model) partOf(n int) []int {
	if parts := m.Parts(); m.parts.of[n] > 0 {
		return parts[m.parts.of[n]-1]
	}
	return []int{n}
}

func (m *Model) notOwed(msg *message, p *place, r *run, what standing) string {
	switch {
	case p.Visitor:
		return "the lab did not start it, and does not see what it receives"
	case msg.refused && !msg.heard():
		return m.sayer(msg) + " did not acknowledge the broadcast"
	case what == diedWith:
		return m.diedWith(msg)
	case what == lostToValue:
		return "it has a newer value of this topic"
	case what == wasDue && r.began.After(msg.said):
		return ended(r.how) + " again before it had it"
	case what == wasDue:
		return ended(r.how) + " " + quantity.Time(r.ended.Sub(msg.said)) + " after this was published, before it had it"
	case !msg.sure:
		return "sent from outside this lab, so not tracked"
	case r != nil && p.unreachable():
		return "it cannot be dialled"
	case r != nil:
		return "started at the same moment"
	}
	for i := range p.runs {
		if p.runs[i].began.After(msg.said) {
			return "started " + quantity.Time(p.runs[i].began.Sub(msg.said)) + " after this was published"
		}
	}
	if c := p.current(); c != nil && !c.ended.IsZero() {
		return ended(c.how) + " " + quantity.Time(msg.said.Sub(c.ended)) + " before this was published"
	}
	return "had not started"
}

func (m *Model) diedWith(msg *message) string {
	name, by := m.name(msg.origin.number), m.publisher(msg)
	if msg.heard() || by == nil || by.ended.IsZero() {
		return "it died with " + name + ", and with all other peers that had it"
	}
	if by.how == string(silence) {
		return "only " + name + " has it, which is out of reach"
	}
	how := ended(by.how)
	if by.how == string(fleet.Kill) {
		how = "was killed"
	}
	return "it died with " + name + ", which " + how + " " + quantity.Time(by.ended.Sub(msg.said)) + " after this was published"
}

func ended(how string) string {
	switch fleet.FaultKind(how) {
	case fleet.Kill:
		return "killed"
	case fleet.Stop:
		return "stopped"
	case silence:
		return "went out of reach"
	}
	return "ended"
}
