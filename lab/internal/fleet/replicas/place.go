package replicas

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"hearsay/internal/core/wire"
	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/fleet/base"
	"hearsay/peer/node"
)

type place = base.Place[*run]

// seat begins a run at the peer's place, and tells. It reports false if the peer is seen already, at another of its
// addresses, or if there is no place for it yet: after waiting it takes any.
func (f *Fleet) seat(r *run, s *node.Status, waits time.Duration) bool {
	if _, err := wire.ParseID(s.ID); err != nil {
		return false // it is no peer
	}
	name := wire.SanitizeName(s.Name)
	f.Mu.Lock()
	var p *place
	if !f.sees(s.ID) {
		p = f.placeFor(name, waits >= vacantWithin)
	}
	if p == nil {
		f.Mu.Unlock()
		return false
	}
	r.place, r.id, r.number, r.run = p, s.ID, p.Info.Number, p.Info.Run+1
	p.Run, p.Info.Alive, p.Info.Name, p.Info.ID, p.Info.Addr = r, true, name, s.ID, reached(s.Addr, r.at.Addr())
	f.Mu.Unlock()
	f.Began(p, r, r.run)
	return true
}

// sees reports whether a living peer with this id has a place. The caller holds Mu.
func (f *Fleet) sees(id string) bool {
	return slices.ContainsFunc(f.List, func(p *place) bool { return p.Info.Alive && p.Info.ID == id })
}

// placeFor is the place of the number that a name ends with, or else one whose peer had that name, the lowest free number,
// or the place that is vacant for longest. Nil is none, or, unless any will do, that another peer has the number. The
// caller holds Mu.
func (f *Fleet) placeFor(name string, any bool) *place {
	n, err := strconv.Atoi(name[len(strings.TrimRight(name, "0123456789")):])
	if own := err == nil && n >= 1 && n <= MaxPeers; own {
		switch i, there := f.Find(n); {
		case !there:
			return f.insert(n)
		case !f.List[i].Info.Alive:
			return f.List[i]
		case !any:
			return nil
		}
	}
	free := 1
	var oldest *place
	for _, p := range f.List {
		if p.Info.Number == free {
			free++
		}
		switch {
		case p.Info.Alive:
		case p.Info.Name == name:
			return p
		case oldest == nil || p.Run.ended.Before(oldest.Run.ended):
			oldest = p
		}
	}
	if free <= MaxPeers {
		return f.insert(free)
	}
	return oldest
}

func (f *Fleet) insert(number int) *place {
	p := &place{Info: fleet.Peer{Number: number}}
	i, _ := f.Find(number)
	f.List = slices.Insert(f.List, i, p)
	return p
}

// reached is a peer's address as others reach it: one that listens everywhere is where we found it.
func reached(addr string, at netip.Addr) string {
	if a, err := netip.ParseAddrPort(addr); err == nil && a.Addr().IsUnspecified() {
		return netip.AddrPortFrom(at, a.Port()).String()
	}
	return addr
}

// setPaused notes that a peer is paused since then or no longer is, and tells if that is news.
func (f *Fleet) setPaused(r *run, paused bool, since time.Time) {
	f.Mu.Lock()
	news := r.place.Info.Paused != paused
	r.place.Info.Paused = paused
	f.Mu.Unlock()
	kind := fleet.Resumed
	if paused {
		kind = fleet.Paused
	}
	if news {
		f.Emit(fleet.Event{At: since, Kind: kind, Peer: r.number, Run: r.run})
	}
}
