package check

import (
	"fmt"
	"net/netip"
	"slices"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/sim"
)

// newcomer has one more peer start, which gets in, hears what is said and is heard.
func (p *play) newcomer() bool {
	if !p.w.Armed.Note("newcomer", p.findable()) {
		return true
	}
	h := p.startNewcomer()
	in := p.within(enterWithin+p.lossy(), func() *sim.Violation {
		if out, in := h.Degree(); out+in > 0 {
			return nil
		}
		return &sim.Violation{Rule: "newcomer", Host: h, What: h.Name + ", which has just started, has no link"}
	})
	if !in || !p.say(h) || !p.say(p.honest()) {
		return false
	}
	return p.heard() && p.whole()
}

func (p *play) startNewcomer() *sim.Host {
	h := p.w.Add(sim.Options{Join: p.s.JoinPeers})
	p.hosts = append(p.hosts, h)
	p.note("start " + quantity.List([]int{h.Number}))
	h.Start()
	return h
}

// findable reports whether a peer that starts now can find the others.
func (p *play) findable() bool {
	if len(p.s.JoinPeers) == 0 || !p.s.NoMulticast && p.s.Domains <= 1 {
		return p.honest() != nil
	}
	return slices.ContainsFunc(p.s.JoinPeers, func(n int) bool { return p.hosts[n-1].Alive() && !p.siphoner(p.hosts[n-1]) })
}

// honest picks a peer that serves and is to stay, or nil.
func (p *play) honest() *sim.Host {
	var list []*sim.Host
	for _, h := range p.hosts {
		if h.Alive() && !h.Stopping() && !p.siphoner(h) {
			list = append(list, h)
		}
	}
	if len(list) == 0 {
		return nil
	}
	return list[p.w.Rand().IntN(len(list))]
}

// say publishes something. Nothing is wrong any more, so a peer that refuses it is at fault.
func (p *play) say(h *sim.Host) bool {
	return p.within(hearWithin, func() *sim.Violation {
		if _, err := h.Publish(text(h, p.w.Now(), 0, 0)); err != nil {
			return &sim.Violation{Rule: "busy", Host: h, What: fmt.Sprintf("%s cannot publish: %v", h.Name, err)}
		}
		return nil
	})
}

// heal ends all that is wrong. Those that have died stay dead; whoever is to come back was started again.
func (p *play) heal() {
	p.over = true
	p.note("everything is healed")
	for _, h := range p.hosts {
		h.Resume()
		h.FreeDisk()
		h.UnstallDisk()
		h.Firewall(p.siphoner(h))
	}
	p.w.Heal()
	p.stake.end(p.w, func(during) bool { return true })
	if !p.findable() && !p.acquainted() {
		p.do(&Step{At: p.s.End, Verb: Start, Peers: p.s.JoinPeers})
	}
}

// acquainted reports whether the living peers know one another, if only through others. Otherwise only the join list can bring
// them together.
func (p *play) acquainted() bool {
	at, part := map[netip.AddrPort]int{}, map[int]int{} // of the living, by their places among the hosts
	for i, h := range p.hosts {
		if h.Alive() && !p.siphoner(h) {
			at[h.Addr()], part[i] = i, i
		}
	}
	for i := range part {
		for _, k := range p.hosts[i].Status().Known {
			if j, living := at[k.Addr]; living && p.hosts[j].ID() == k.ID {
				from := part[j]
				for x, of := range part {
					if of == from {
						part[x] = part[i]
					}
				}
			}
		}
	}
	parts := map[int]bool{}
	for _, of := range part {
		parts[of] = true
	}
	return len(parts) < 2
}
