package check

import (
	"fmt"
	"slices"
	"time"

	"hearsay/lab/sim"
)

const (
	// grownLinks is how many links must join the two sides of a partition that has ended, and grownWithin how soon.
	grownLinks  = 3
	grownWithin = 30 * time.Second
)

// grown demands that the sides of each partition have grown together. It applies where slots allow that without an eviction:
// every peer opens at least so many links and serves more, and each side has at least so many peers that can be dialled.
func (p *play) grown() bool {
	if slices.ContainsFunc(p.s.Steps, func(s Step) bool { return s.Verb == Partition }) {
		p.w.Armed.Note("thin", false)
	}
	links, serve := p.s.Config.Slots()
	few := func(s Slots) bool { return s.Links < grownLinks || s.Serve <= s.Links }
	if few(Slots{Links: links, Serve: serve}) || slices.ContainsFunc(p.s.Slots, few) {
		return true
	}
	return p.within(grownWithin, func() *sim.Violation {
		for _, step := range p.s.Steps {
			if step.Verb != Partition {
				continue
			}
			for _, group := range step.Groups {
				if v := p.thin(group); v != nil {
					return v
				}
			}
		}
		return nil
	})
}

// thin is the violation, if too few links join the peers of a group with the others.
func (p *play) thin(group []int) *sim.Violation {
	var inside, outside []*sim.Host
	for _, h := range p.hosts {
		switch {
		case !h.Alive() || p.siphoner(h):
		case slices.Contains(group, h.Number):
			inside = append(inside, h)
		default:
			outside = append(outside, h)
		}
	}
	links := linksBetween(inside, outside)
	if !p.w.Armed.Note("thin", min(len(inside), len(outside)) >= grownLinks) || links >= grownLinks {
		return nil
	}
	what := fmt.Sprintf("the %d peers on the side of %s have %d of %d links to the other %d", len(inside), inside[0].Name, links, grownLinks, len(outside))
	return &sim.Violation{Rule: "thin", Host: inside[0], What: what}
}

func linksBetween(some, others []*sim.Host) (links int) {
	for _, a := range some {
		for _, b := range others {
			if a.LinkedTo(b) && b.LinkedTo(a) {
				links++
			}
		}
	}
	return links
}
