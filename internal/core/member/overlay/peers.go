package overlay

import (
	"net/netip"
	"slices"
	"strings"
	"time"

	"hearsay/internal/core/wire"
)

const (
	// maxPassive bounds the candidates that are neither neighbors nor on the join list: the size of HyParView's
	// passive view (section 5.1) for ten thousand nodes.
	maxPassive = 30
	// maxMet is how many of those are kept for good because we have spoken with them. Invented peers can push out
	// rumours, but not the way back to former neighbors.
	maxMet = 15
	// maxShare is how many of the others one source may have named when the table is full.
	maxShare = 10
	// maxJoin bounds the addresses of the join list. Of a longer list we use a random part.
	maxJoin = 64
	// maxTries is how often the wait before a dial doubles.
	maxTries = 7
	// usualCandidates is room for a list of all candidates, unless the peer has a long join list or many links.
	usualCandidates = 2 * maxPassive
	// sourceFor is how long a dial counts as a consequence of the word that named the candidate.
	sourceFor = 10 * time.Second
	// rumourAfter is how old our own knowledge must be before we believe what others say about the same peer.
	rumourAfter = 5 * time.Second
	// rumourEvery is how often we dial an address at which nobody has ever answered, after the first few tries.
	rumourEvery = time.Minute
	// hintEvery is how often a sign of life may shorten the wait before the next dial to one address.
	hintEvery = time.Minute
	// hintWithin spreads the dials to one peer of which many hear at the same time.
	hintWithin = 300 * time.Millisecond
	// heardWithin does so after its own announcement. It is short, since that is how a partition ends.
	heardWithin = 10 * time.Millisecond
)

// peer is a candidate: an address, and what we know of the peer that listens there. The address is the key, because
// two rumours about one address cannot both be true, and a peer may have several addresses.
//
// What a walk over all candidates reads comes first, in one cache line.
type peer struct {
	addr   netip.AddrPort
	teller netip.Addr // the address of who told us of it

	joined   bool  // the join list has this address
	answered bool  // some peer has answered when we dialled this address
	linked   bool  // it is a neighbor
	met      bool  // it was this one that answered: rumours do not replace it
	foreign  bool  // another peer answered than we expected, which may belong to another mesh
	vacant   bool  // its host answered our last dial, and no other peer of this mesh did
	dead     bool  // the last dial did not even connect, or the link broke
	silent   bool  // the last dial had not connected by its hedge, and we gave it up because the slots were full
	visited  bool  // we have dialled it as a sender
	tries    uint8 // dials in a row that did not become a link, up to maxTries

	id   wire.ID // empty for an address of the join list that has not answered yet
	name string
	free int // its free incoming slots, as last heard

	by     string       // by whose word we know it
	source wire.Context // the trace of that word
	told   moment       // when it was said
	heard  moment       // when the peer itself last gave a sign of life

	part part // of the mesh, as the peer last said

	dialed moment // when we last dialled it, for whatever purpose
	resume moment // not to be dialled for a link before
	hinted moment // when the word of others last shortened that wait
}

// part is what a peer says about its part of the mesh.
type part struct {
	root  wire.ID
	seq   uint64 // of the newest beacon that it has seen
	links int    // how many it has
	at    moment
}

func (p *peer) candidate() wire.Candidate {
	return wire.Candidate{ID: p.id, Name: p.name, Addr: p.addr, Free: p.free}
}

func (o *Overlay) at(addr netip.AddrPort) *peer {
	for _, p := range o.peers {
		if p.addr == addr {
			return p
		}
	}
	return nil
}

// possible reports whether p could become a neighbor: it is not one, not ourselves, not of another mesh, and not outdated.
func (o *Overlay) possible(p *peer) bool {
	return !p.foreign && !p.linked && p.id != o.cfg.ID && !o.shuns(p.id, p.addr)
}

// passive reports whether p takes one of the maxPassive places.
func (p *peer) passive() bool { return !p.joined && !p.linked }

// name notes who listens at the address of p, which nobody has confirmed yet.
func (o *Overlay) name(p *peer, id wire.ID, name string) {
	p.id, p.name = id, name
	p.met, p.foreign, p.linked = false, false, o.linkTo(id) != nil
	o.trim(p) // it may have been the address of a neighbor, which takes no place
}

func (o *Overlay) remove(p *peer) {
	if i := slices.Index(o.peers, p); i >= 0 {
		o.peers = slices.Delete(o.peers, i, i+1)
	}
}

// add adds a candidate whose address is not in the table, and returns it.
func (o *Overlay) add(p *peer) *peer {
	p.told, p.linked = o.present, o.linkTo(p.id) != nil
	o.peers = append(o.peers, p)
	o.trim(p)
	return p
}

// addRumour is add for what others say. Most rumours push out another one, so it reuses that one's memory. The caller must hold
// no other candidate.
func (o *Overlay) addRumour(rumour peer) *peer {
	p := o.dropped
	o.dropped = nil
	if p == nil || slices.Contains(o.mix.far, p) {
		p = new(peer)
	}
	*p = rumour
	return o.add(p)
}

// trim drops passive candidates while there are too many. It keeps the newest.
func (o *Overlay) trim(newest *peer) {
	for {
		n, met := 0, 0
		var oldest *peer // of those that we have met, the one least worth keeping
		for _, p := range o.peers {
			if !p.passive() {
				continue
			}
			n++
			if p.met {
				met++
				if p != newest && (oldest == nil || p.dead && !oldest.dead || p.dead == oldest.dead && p.heard < oldest.heard) {
					oldest = p
				}
			}
		}
		if n <= maxPassive {
			return
		}
		o.counts.limit("passive")
		victim := o.rumour(newest)
		if oldest != nil && (met > maxMet || victim == nil) {
			victim = oldest
		}
		o.remove(victim)
		o.dropped = victim
	}
}

// rumour picks a random candidate to drop among those that we have never met. A source that has named more than its share
// loses one of its own. Those that did not answer lately stay if possible: if we forgot such an address, the next rumour
// would have it dialled at once.
func (o *Overlay) rumour(newest *peer) *peer {
	own := 0
	for _, p := range o.peers {
		if newest != nil && p.teller == newest.teller && !p.met && p.passive() {
			own++
		}
	}
	var victim *peer
	tried, equals := true, 0
	for _, p := range o.peers {
		if p == newest || p.met || !p.passive() || own > maxShare && p.teller != newest.teller {
			continue
		}
		lately := p.tries > 0 && o.since(p.dialed) < rumourEvery
		if lately && !tried {
			continue
		}
		if tried && !lately {
			tried, equals = false, 0
		}
		if equals++; o.rng.IntN(equals) == 0 {
			victim = p
		}
	}
	return victim
}

// known reports whether we have more than hearsay for it that a peer of this mesh is there.
func (p *peer) known() bool { return p.answered || p.joined }

// hint shortens the wait before the next dial, because something says that the peer can be reached again. It does so
// only for addresses at which a peer has answered, or which the join list names: anybody can invent the others, and would
// have all of us dial a third party again and again.
func (o *Overlay) hint(p *peer, within time.Duration) {
	if p.known() && o.present < p.resume && (p.hinted == 0 || o.since(p.hinted) >= hintEvery) {
		p.hinted = o.present
		p.resume = min(p.resume, o.present.add(o.between(0, within)))
	}
}

// learn takes the word of another peer, at teller, about candidates. It never replaces what we found out ourselves.
func (o *Overlay) learn(candidates []wire.Candidate, by string, source wire.Context, teller netip.Addr) {
	for _, k := range candidates {
		addr := plain(k.Addr)
		if k.ID == o.cfg.ID || !dialable(addr) || o.linkTo(k.ID) != nil || o.shuns(k.ID, addr) {
			continue
		}
		if addr.Addr().IsLoopback() && !teller.IsLoopback() {
			continue // the teller's own machine, not ours
		}
		p := o.at(addr)
		switch {
		case p == nil:
			p = o.addRumour(peer{addr: addr, id: k.ID, name: k.Name, free: k.Free, teller: teller})
			// Copies, or they would keep the text of the whole frame in memory.
			p.id = wire.ID(strings.Clone(string(k.ID)))
			p.name = strings.Clone(k.Name)
		case p.id == k.ID:
			p.foreign = false
			if o.since(p.heard) > rumourAfter {
				p.free = k.Free
			}
		case p.met || p.joined || p.linked:
			o.hint(p, hintWithin) // perhaps it has been restarted: a dial will tell
			continue
		default:
			o.name(p, k.ID, k.Name)
			p.free = k.Free
		}
		if p.dead {
			o.hint(p, hintWithin)
		}
		p.by, p.source, p.told = by, source, o.present
	}
}

// Joined takes the addresses that the join list stands for now.
func (o *Overlay) Joined(now time.Time, addrs []netip.AddrPort) {
	o.begin(now)
	defer o.settle()
	if len(addrs) == 0 {
		return // a look-up that failed says nothing about the addresses that it found before
	}
	addrs = slices.Clone(addrs)
	o.rng.Shuffle(len(addrs), func(a, b int) { addrs[a], addrs[b] = addrs[b], addrs[a] })
	if len(addrs) > maxJoin {
		o.counts.limit("join")
		addrs = addrs[:maxJoin]
	}
	addrs = o.withNextPorts(addrs)
	for _, p := range o.peers {
		p.joined = false
	}
	for _, addr := range addrs {
		if addr = plain(addr); !dialable(addr) {
			continue
		}
		p := o.at(addr)
		if p == nil {
			p = &peer{addr: addr, free: 1, by: "join", told: o.present}
			o.peers = append(o.peers, p)
		}
		p.joined, p.foreign = true, false
	}
	o.mix.beforeDropping(o)
	o.peers = slices.DeleteFunc(o.peers, (*peer).unlisted)
	o.trim(nil)
}

// unlisted reports whether we knew p only from the join list, which no longer has its address.
func (p *peer) unlisted() bool { return !p.joined && p.id == "" }

// unreached reports whether our last attempt to reach p has failed, or was given up without an answer.
func (p *peer) unreached() bool { return p.dead || p.silent }

// Known returns all peers that we know, neighbors included, in the order of their IDs.
func (o *Overlay) Known() []wire.Candidate {
	list := o.list(nil, false, "")
	slices.SortStableFunc(list, func(a, b wire.Candidate) int { return strings.Compare(string(a.ID), string(b.ID)) })
	return slices.CompactFunc(list, func(a, b wire.Candidate) bool { return a.ID == b.ID }) // one may have two addresses
}

// list appends the neighbors and the other candidates, without the peer with the given ID. For the ears of others it leaves
// out candidates that did not answer, and neighbors that dialled us and have not spoken yet: such a one may find that we are
// not the peer that it expected. It also leaves out known guests, whose free slots would put them first in each referral.
func (o *Overlay) list(list []wire.Candidate, forOthers bool, but wire.ID) []wire.Candidate {
	for _, c := range o.conns {
		useful := c.out || c.heard.After(c.since) && !c.unverified
		if c.state == up && c.peer != but && (!forOthers || useful) {
			list = append(list, wire.Candidate{ID: c.peer, Name: c.name, Addr: c.addr, Free: c.slots.Free()})
		}
	}
	for _, p := range o.peers {
		if p.id != "" && p.id != but && o.possible(p) && (!forOthers || !p.dead) {
			list = append(list, p.candidate())
		}
	}
	return list
}

// dialable reports whether a peer could listen at an address.
func dialable(addr netip.AddrPort) bool {
	ip := addr.Addr()
	return ip.IsValid() && !ip.IsUnspecified() && !ip.IsMulticast() && addr.Port() >= wire.MinPort
}

// plain is an address in the one form in which we compare addresses.
func plain(a netip.AddrPort) netip.AddrPort {
	return netip.AddrPortFrom(a.Addr().Unmap(), a.Port())
}
