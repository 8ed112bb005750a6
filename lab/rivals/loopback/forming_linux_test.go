package loopback

import (
	"context"
	"slices"
	"strings"
	"time"
)

const (
	// lookEvery is how often the members of a forming group are asked for their links.
	lookEvery = 100 * time.Millisecond
	// steadyLooks is how many answers in a row must be the same. A peer exchanges some links just after it has joined.
	steadyLooks = 4
)

// linker is a member that makes its links by itself, after it has started.
type linker interface {
	// links returns a text that changes when the links do, and whether the member can take part in a group of that size.
	links(members int) (state string, ready bool)
}

func reportLinks(m member, members int) report {
	l, forms := m.(linker)
	if !forms {
		return report{Ready: true}
	}
	state, ready := l.links(members)
	return report{Links: state, Ready: ready}
}

func (p peer) links(int) (state string, ready bool) {
	status, err := p.node.Status(context.Background())
	must(err)
	var neighbors []string
	for _, link := range status.Links {
		neighbors = append(neighbors, link.ID)
	}
	slices.Sort(neighbors)
	return strings.Join(neighbors, " "), status.Ready && len(neighbors) > 0
}

// form waits until all members of the groups are ready and their links stay as they are. Then it sends a few messages through
// each group, which settle hearsay's tree and show that every member is reached.
func form(groups ...*group) {
	deadline := time.Now().Add(roundFor)
	var before []string
	for steady := 0; steady < steadyLooks; time.Sleep(lookEvery) {
		if time.Now().After(deadline) {
			groups[0].b.Fatalf("the groups have not formed within %v; is the machine overloaded?", roundFor)
		}
		links, ready := lookAt(groups)
		steady++
		if !ready || !slices.Equal(links, before) {
			steady = 0
		}
		before = links
	}
	for _, g := range groups {
		g.run(round{messages: 20, size: 100, every: 10 * time.Millisecond, publishers: 1})
	}
}

// lookAt returns the links of each member, and whether all are ready.
func lookAt(groups []*group) (links []string, ready bool) {
	ready = true
	for _, g := range groups {
		for _, p := range g.all() {
			g.tell(p, order{Members: len(g.members)})
			r := g.hear(p)
			links = append(links, r.Links)
			ready = ready && r.Ready
		}
	}
	return links, ready
}
