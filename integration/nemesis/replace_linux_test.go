package nemesis_test

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"sync"
	"syscall"
	"time"
)

const (
	// A copy stands still when it has grown by less than stallBytes in stallFor. The writers add far less than that.
	stallBytes = 1 << 20
	stallFor   = 2 * time.Second
)

// replace follows the manual: start the new peer, wait until it has caught up, wait until the old one has handed over, and
// then stop the old one and delete its folder.
func (c *cluster) replace(old *peer, stalls bool) {
	c.t.Helper()
	old.leaving = c.now()
	successor := old.lan.newPeer(c.workspace, old.name, fmt.Sprint(old.name, 2+len(c.retired)))
	successor.prepareForFloods()
	awaitThaw := func() {}
	if stalls && successor.disk != nil {
		awaitThaw = c.startStalled(successor)
	} else {
		successor.start()
	}
	successor.awaitCaughtUp()
	c.moveClients(old, successor)
	old.wait("handed-over")
	c.retire(old)
	awaitThaw()
}

// wait runs `hearsay wait` at the peer.
func (p *peer) wait(condition string) {
	p.t.Helper()
	begun := time.Now()
	cmd := exec.Command(peerProgram, "wait", condition, "--via", p.api(), "--timeout", patience.String())
	cmd.Env = []string{"XDG_RUNTIME_DIR=" + p.dir}
	if out, err := cmd.CombinedOutput(); err != nil {
		p.t.Fatalf("wait %s at peer %s: %v\n%s", condition, p.machine, err, out)
	}
	p.t.Logf("peer %s has %s after %v", p.machine, condition, time.Since(begun).Round(time.Second/10))
}

// awaitCaughtUp is for a new peer. Its standard output owes the messages from then on.
func (p *peer) awaitCaughtUp() {
	p.t.Helper()
	p.wait("caught-up")
	p.joined = p.now()
}

// startStalled starts a new peer whose disk is frozen from before its first link, until its copy stands still. The disk thaws in
// the background, so the manual's steps can go on too early.
func (c *cluster) startStalled(p *peer) (awaitThaw func()) {
	c.t.Helper()
	c.dropPackets([]*peer{p}, c.peers)
	p.start()
	stall := outage{Machine: p.machine, From: c.now()}
	p.freezeDisk()
	p.run(p.onHost("nft", "flush ruleset")...)
	c.await("peer "+p.machine+" has a link", func() bool {
		s, _ := p.status()
		return len(s.Links) > 0
	})
	var thawing sync.WaitGroup
	c.t.Cleanup(thawing.Wait)
	thawing.Go(func() {
		p.awaitStandstill()
		if err := p.disk.Thaw(); err != nil {
			c.t.Error(err)
		}
		stall.To = c.now()
	})
	return func() {
		thawing.Wait()
		c.outages = append(c.outages, stall)
	}
}

// awaitStandstill returns when the peer's log has stopped growing.
func (p *peer) awaitStandstill() {
	var size int64
	grownAt := time.Now()
	p.poll(func() bool {
		if s, _ := p.status(); s.Messages.RetainedBytes >= size+stallBytes {
			size = s.Messages.RetainedBytes
			grownAt = time.Now()
		}
		return time.Since(grownAt) > stallFor
	})
	p.t.Logf("the copy at peer %s stands still at %d MiB", p.machine, size>>20)
}

// moveClients gives the old peer's place, writers and listeners to its successor. Streams move when their connections break.
func (c *cluster) moveClients(old, successor *peer) {
	c.t.Helper()
	peers := slices.Clone(c.peers)
	peers[slices.Index(peers, old)] = successor
	c.replacing.Lock()
	c.peers = peers
	c.replacing.Unlock()
	for _, w := range append([]*writer{c.writers[old.name]}, c.valueWriters...) {
		if w.peer == old {
			c.await("a writer at peer "+old.machine+" has its acknowledgement", func() bool { return w.moveTo(successor) })
		}
	}
	for _, r := range c.readers {
		if l, listens := r.(*listener); listens && l.at == old {
			l.kill()
			l.resume(successor)
		}
	}
}

// retire stops a peer for good, and deletes its folder.
func (c *cluster) retire(p *peer) {
	c.t.Helper()
	// Its standard output cannot resume elsewhere. If patience ends first, the checker says what that lacks.
	c.poll(func() bool { return len(checkLoss(history{Writes: c.writes(), Outages: c.outages}, p.stdout())) == 0 })
	s, _ := p.status()
	if slices.ContainsFunc(c.peers, func(other *peer) bool { return !s.hasLinkTo(other) }) {
		c.vanished = append(c.vanished, c.now())
	}
	c.stopPeers([]*peer{p}, syscall.SIGTERM)
	c.must(os.RemoveAll(p.folder))
	c.retired = append(c.retired, p)
}
