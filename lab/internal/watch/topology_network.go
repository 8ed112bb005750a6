package watch

import (
	"maps"
	"slices"
	"time"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/fleet"
)

// network returns the faults that the network has now.
func (topo *topology) network() fleet.Network { return topo.networks.last() }

func (topo *topology) networkHistory() timeline[fleet.Network] { return topo.networks }

// takeFault applies a network fault.
func (topo *topology) takeFault(at time.Time, did fleet.Fault) {
	n := topo.network()
	n.Isolated = topo.isolated
	n = n.With(did)
	topo.isolated = n.Isolated
	topo.setNetwork(at, n)
}

// setNetwork records the network's faults. A disconnected peer is isolated, whatever the lab has done.
func (topo *topology) setNetwork(at time.Time, n fleet.Network) {
	n.Isolated = slices.Clone(topo.isolated)
	for _, p := range topo.roster.all() {
		if p.Disconnected && !slices.Contains(n.Isolated, p.Number) {
			n.Isolated = append(n.Isolated, p.Number)
		}
	}
	topo.networks.add(at, n)
	for k := range topo.links {
		topo.relink(k.low, k.high)
	}
}

// apart reports whether a network partition separates peers a and b.
func (topo *topology) apart(a, b int) bool { return topo.network().Apart(a, b) }

// hindered reports whether a partition, packet loss or a pause hindered the traffic between peers a and b at some time in a period.
func (topo *topology) hindered(a, b int, from, to time.Time) bool {
	paused := func(number int) bool {
		p := topo.roster.known(number)
		return p != nil && p.pauses.during(from, to, func(is bool) bool { return is })
	}
	dropsPackets := func(n fleet.Network) bool { return n.Apart(a, b) || n.Loss[a] > 0 || n.Loss[b] > 0 }
	return paused(a) || paused(b) || topo.networks.during(from, to, dropsPackets)
}

// cut returns the sides of the network partition as groups of peer numbers. It is empty if there is no partition.
func (topo *topology) cut() [][]int {
	n := topo.network()
	if !n.Cut() {
		return [][]int{}
	}
	groups := map[int][]int{}
	for _, p := range topo.roster.all() {
		if p.seen && !p.left && (!p.Visitor || p.Alive || n.Names(p.Number)) {
			side := n.Side(p.Number)
			if side < 0 {
				side = MaxPlaces - side // isolated peers come last
			}
			groups[side] = append(groups[side], p.Number)
		}
	}
	list := [][]int{}
	for _, side := range slices.Sorted(maps.Keys(groups)) {
		list = append(list, groups[side])
	}
	return list
}

// sides counts the sides of the network on which peers run.
func (topo *topology) sides() int {
	net := topo.network()
	sides := map[int]bool{}
	for _, p := range topo.roster.all() {
		if p.running() {
			sides[net.Side(p.Number)] = true
		}
	}
	return len(sides)
}

// side returns the side of the network partition that a peer is on. A peer with 100% outgoing packet loss counts as isolated.
func side(n fleet.Network, peer int) int {
	if n.Loss[peer] >= 1 {
		return -peer
	}
	return n.Side(peer)
}

// losing returns a peer's outgoing packet loss at time t, and the period in which that loss applied. The period is nil if
// there was no loss.
func (topo *topology) losing(peer int, t time.Time) (quantity.Share, *period) {
	i := topo.networks.index(t)
	if i < 0 {
		return 0, nil
	}
	share := topo.networks[i].is.Loss[peer]
	return share, topo.networks.period(t, func(n fleet.Network) bool { return share > 0 && n.Loss[peer] == share })
}

// lossBetween looks for injected packet loss that explains why a message has not reached peer. have lists the peers
// that hold the message. The loss explains it if all of those peers lose outgoing packets, or if peer itself does. It
// returns a peer with loss, the loss rate, and the period of the loss. The period is nil if there is no such
// explanation.
func (topo *topology) lossBetween(have []int, peer int) (loser int, share quantity.Share, s *period) {
	for _, loser = range have {
		if share, s = topo.losing(loser, topo.env.now); s == nil {
			break
		}
	}
	if s == nil {
		loser = peer
		share, s = topo.losing(peer, topo.env.now)
	}
	return loser, share, s
}
