package nemesis_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"
)

// perform takes a step, and returns when it has proof of the effect.
func (c *cluster) perform(s step) {
	c.t.Helper()
	time.Sleep(s.delay)
	c.t.Logf("%s %v", time.Now().Format("15:04:05.000"), s)
	chosen, others := c.split(s.peers)
	switch s.action {
	case partition:
		c.partitioned = true
		c.dropPackets(chosen, others)
		c.dropPackets(others, chosen)
		c.awaitCut(chosen, others)
		c.awaitCut(others, chosen)
	case deafen:
		c.partitioned = true
		c.dropPackets(chosen, others)
		c.awaitCut(chosen, others)
	case heal:
		c.partitioned = false
		for _, p := range c.peers {
			p.run(p.onHost("nft", "flush ruleset")...)
		}
	case kill:
		c.stopPeers(chosen, syscall.SIGKILL)
	case terminate:
		c.stopPeers(chosen, syscall.SIGTERM)
	case start:
		for _, p := range chosen {
			p.start()
		}
	case pause:
		for _, p := range chosen {
			p.process.setPaused(true)
		}
		c.awaitFailedWrites(chosen)
	case unpause:
		chosen[0].process.setPaused(false)
	case killReader:
		c.readers[s.reader].kill()
	case resumeReader:
		c.readers[s.reader].resume(chosen[0])
	case flood:
		c.flood(chosen[0])
	case freeze, fill:
		c.breakDisk(chosen[0], s.action)
	case thaw, free:
		c.mendDisk(chosen[0], s.action)
	case replace, replaceStalled:
		c.replace(chosen[0], s.action == replaceStalled)
	case audit:
		c.wantWholeLog(chosen[0])
	}
}

// split returns the peers that have one of the names, and the others.
func (c *cluster) split(names []string) (chosen, others []*peer) {
	for _, p := range c.peers {
		if slices.Contains(names, p.name) {
			chosen = append(chosen, p)
		} else {
			others = append(others, p)
		}
	}
	return chosen, others
}

// stopPeers signals all before it waits for any, so that none outlives a blackout.
func (c *cluster) stopPeers(peers []*peer, signal syscall.Signal) {
	c.t.Helper()
	for _, p := range peers {
		p.process.signalEnd(signal)
	}
	for _, p := range peers {
		p.process.awaitEnd(signal)
	}
}

// awaitFailedWrites waits until the writer of each peer has missed an answer.
func (c *cluster) awaitFailedWrites(peers []*peer) {
	c.t.Helper()
	before := map[string]int{}
	for _, p := range peers {
		before[p.name] = c.writers[p.name].failureCount()
	}
	for name, count := range before {
		c.await("a write at peer "+name+" fails", func() bool { return c.writers[name].failureCount() > count })
	}
}

// dropPackets makes the hosts of the receivers drop all that the senders send, multicast too.
func (c *cluster) dropPackets(receivers, senders []*peer) {
	c.t.Helper()
	var ips []string
	for _, p := range senders {
		ips = append(ips, p.ip)
	}
	const rules = "table ip cut { chain in { type filter hook input priority 0; ip saddr { %s } counter drop; }; }"
	for _, p := range receivers {
		p.run(p.onHost("nft", fmt.Sprintf(rules, strings.Join(ips, ", ")))...)
	}
}

// someDropped matches the counter of a rule that has dropped a packet.
var someDropped = regexp.MustCompile(`counter packets [1-9]`)

// awaitCut waits until no receiver has a link to a sender, and the kernel has dropped a packet.
func (c *cluster) awaitCut(receivers, senders []*peer) {
	c.t.Helper()
	for _, p := range receivers {
		c.await("peer "+p.name+" has no link across the partition", func() bool {
			s, ok := p.status()
			return ok && !slices.ContainsFunc(senders, s.hasLinkTo)
		})
	}
	c.await("the partition drops a packet", func() bool {
		return slices.ContainsFunc(receivers, func(p *peer) bool { return someDropped.MatchString(p.run(p.onHost("nft", "list ruleset")...)) })
	})
}

func (s status) hasLinkTo(p *peer) bool {
	return slices.Contains(s.Links, link{Name: p.machine})
}
