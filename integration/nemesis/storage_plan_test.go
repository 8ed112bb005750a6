package nemesis_test

import "time"

// longOutage outlasts what a peer hides from its readers.
const longOutage = toleratedOutage + 5*time.Second

// A diskFault is what happens in one round to one peer's disk.
type diskFault struct {
	begin, end action
	floods     bool          // another peer publishes a flood meanwhile
	hold       time.Duration // it lasts at least so long after that
}

func (f diskFault) withFlood() diskFault {
	f.floods = true
	return f
}

// storagePlan returns the steps for a seed, with each fault of storage once, in a random order. Its three floods fit the log.
func storagePlan(seed uint64, readers []string) []step {
	p := newPlanner(seed, readers)
	frozen := diskFault{begin: freeze, end: thaw, hold: longDelay}
	full := diskFault{begin: fill, end: free, hold: longDelay}
	long := shuffled(p.random, []diskFault{frozen, full})[0]
	long.hold = longOutage
	flooded := shuffled(p.random, []diskFault{frozen.withFlood(), full.withFlood(), long.withFlood()})
	// A flood comes first, so that each replacement copies more than memory holds.
	p.diskRound(flooded[0])
	for _, storageRound := range shuffled(p.random, []func(){
		func() { p.diskRound(flooded[1]) },
		func() { p.diskRound(flooded[2]) },
		func() { p.diskRound(frozen) },
		func() { p.diskRound(full) },
		func() { p.replacement(replace) },
		func() { p.replacement(replaceStalled) },
	}) {
		p.round()
		storageRound()
	}
	return p.steps
}

// diskRound breaks a disk among other faults. It spares the disk's peer, and then audits it, since a restart would hide what
// the peer has not fetched.
func (p *planner) diskRound(fault diskFault) {
	peers := shuffled(p.random, peerNames)
	victim, publisher, bystander := peers[:1], peers[1:2], peers[2:3]
	ends := p.disturb()
	p.add(step{action: fault.begin, peers: victim})
	if fault.floods {
		p.add(step{action: flood, peers: publisher})
	}
	p.add(step{action: kill, peers: bystander})
	p.steps[len(p.steps)-1].delay += fault.hold
	ends = append(ends, step{action: start, peers: bystander}, step{action: fault.end, peers: victim})
	p.end(shuffled(p.random, ends), bystander)
	p.add(step{action: audit, peers: victim})
}

func (p *planner) replacement(how action) {
	victim := p.somePeers(1)
	p.add(step{action: how, peers: victim})
	p.add(step{action: audit, peers: victim})
}
