package nemesis_test

import (
	"slices"
	"syscall"
	"time"
)

// narrowLine lets a backlog take over six seconds to reach one machine.
const narrowLine = "2mbit"

func (o *ordinary) runRound(r ordinaryRound) {
	seller := o.machines[r.seller]
	before := seller.retainedBytes()
	recoverFirst := o.inject(r.first)
	if r.restarts {
		o.inject(step{action: terminate, peers: []string{r.seller}})()
	}
	o.narrate("a backlog at " + r.seller)
	o.sendBacklog(seller)
	o.run(seller.onHost("tc", "qdisc", "add", "dev", "eth0", "root", "tbf", "rate", narrowLine, "burst", "32k", "latency", "50ms")...)
	recoverFirst()
	if r.joins != "" {
		o.join(o.machines[r.joins])
	}
	o.awaitPartOfBacklog(r, before)

	recoverSecond := o.inject(r.second)
	o.narrate("the readers of " + r.mover + " move to " + r.target)
	o.stations[r.mover].stop()
	o.stations[r.mover].start(o.machines[r.target])
	time.Sleep(r.lasts)
	recoverSecond()
	o.run(seller.onHost("tc", "qdisc", "delete", "dev", "eth0", "root")...)
}

func (o *ordinary) narrate(what string) {
	o.t.Helper()
	o.t.Log(time.Now().Format("15:04:05.000"), what)
}

// retainedBytes returns the size of the peer's log, or zero if the peer does not answer.
func (p *peer) retainedBytes() int64 {
	s, _ := p.status()
	return s.Messages.RetainedBytes
}

// awaitPartOfBacklog waits for the moment of the second fault. The logs had the given size before the round.
func (o *ordinary) awaitPartOfBacklog(r ordinaryRound, before int64) {
	var percent int64
	o.await("a machine has a part of the backlog", func() bool {
		for _, name := range r.first.peers {
			percent = max(percent, 100*(o.machines[name].retainedBytes()-before)/backlogBytes)
		}
		return percent >= r.percent
	})
	o.t.Logf("a machine has about %d %% of the backlog", percent)
}

// join starts a new machine with an empty folder in the shop.
func (o *ordinary) join(p *peer) {
	o.narrate("a new machine: " + p.machine)
	o.shop.peers = append(o.shop.peers, p)
	o.shop.start(p)
	o.startSenders(o.shop, p)
}

// inject returns when a fault has taken effect. The returned function ends the fault.
func (o *ordinary) inject(fault step) (end func()) {
	if fault.action == partition && !slices.Contains(fault.peers, headOffice) {
		o.shop.perform(fault)
		return func() { o.shop.perform(step{action: heal}) }
	}
	o.narrate(fault.String())
	var victims []*peer
	for _, name := range fault.peers {
		victims = append(victims, o.machines[name])
	}
	revive := (*peer).launch
	switch fault.action {
	case partition:
		o.line.setCut(true)
		revive = func(*peer) { o.line.setCut(false) }
	case pause:
		for _, p := range victims {
			p.process.setPaused(true)
		}
		revive = func(p *peer) { p.process.setPaused(false) }
	case terminate:
		o.shop.stopPeers(victims, syscall.SIGTERM)
	case kill:
		o.shop.stopPeers(victims, syscall.SIGKILL)
	case powerCut:
		o.cutPower(victims)
	}
	return func() {
		o.narrate("end of: " + fault.String())
		for _, p := range victims {
			revive(p)
		}
		for _, p := range victims {
			p.awaitAnswer()
		}
	}
}

// cutPower is only a kill if the test may not make disks.
func (o *ordinary) cutPower(victims []*peer) {
	if len(victims) >= len(o.shop.peers) {
		o.sendOnce() // No periodic sync has the time to save this event.
	}
	o.shop.stopPeers(victims, syscall.SIGKILL)
	for _, p := range victims {
		if p.disk != nil {
			o.must(p.disk.LosePower())
		}
	}
}
