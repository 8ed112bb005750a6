package group

// A peer with a narrow line tells its neighbors which transient messages its readers want. These
// methods implement plumtree.Readers. A member that stands by counts too, because it reads the last
// seconds of those messages when it takes over.

// Changes returns a number that grows when a member joins or leaves.
func (p *Peer) Changes() uint64 {
	left := p.joined
	for _, g := range p.groups {
		left -= len(g.members)
	}
	return uint64(p.joined + left)
}

// Filters yields the filters of all members, and the empty string for a member that has none.
func (p *Peer) Filters(yield func(string) bool) {
	for _, g := range p.groups {
		for _, m := range g.members {
			if len(m.filters) == 0 && !yield("") {
				return
			}
			for _, f := range m.filters {
				if !yield(f.String()) {
					return
				}
			}
		}
	}
}
