package check

import (
	"fmt"
	"slices"
	"time"

	"hearsay/lab/internal/sim"
)

const (
	// grownLinks is how many links must connect the two sides of a healed partition. grownWithin is the time limit for
	// that.
	grownLinks  = 3
	grownWithin = 30 * time.Second
)

// grown checks that at least grownLinks links connect the two sides of each healed partition. The check applies only if
// peers can add those links without dropping others. So every peer must be configured to dial at least grownLinks
// links, and to accept more links than it dials. Each side also needs at least grownLinks peers that can be dialled.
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

// thin returns a violation if too few links connect the peers in group with the other peers.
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
