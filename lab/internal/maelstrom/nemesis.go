package maelstrom

import (
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"hearsay/lab/fleet"
	"hearsay/lab/quantity"
)

// The nemesis, in Jepsen's term, injects faults that react to what the nodes do. It works in rounds. Each round is a
// script that aims at one interleaving of Raft: see nemesis_faults.go. A script only drops or delays messages, restarts
// nodes and makes client requests, so a correct node passes whether or not the script hits its aim.
//
// A script is a coroutine. The cluster resumes it as soon as its condition holds, which may be between the sending of a
// message and its delivery. So it can cut off a leader before the first heartbeat arrives, however busy the machine is.

// NemesisNodes is the size of the cluster that the scripts are written for.
const NemesisNodes = 3

// KindNemesis is the kind of the note that the nemesis could not aim some of its rounds.
const KindNemesis = "nemesis"

const (
	// electionWithin is how long the nemesis waits for an election, or for the first success after one. Maelstrom's
	// tutorial has timeouts of up to 4 s, and a vote may be split.
	electionWithin = 15 * time.Second
	// maxMisses is how many rounds in a row may miss their aim. Further rounds may then only isolate the busiest node for
	// blindCut, because each miss costs a long wait.
	maxMisses = 2
	blindCut  = 3 * time.Second
)

type nemesis struct {
	round   *round // It is nil between rounds.
	resume  func() (wait, bool)
	stop    func()
	waiting wait
	acting  bool         // The script is running, further up the call stack.
	order   *fleet.Fault // The kill or start that the shell must carry out, or nil.

	settled calm // When the last round left the nodes settled.

	rounds, missed int
	missedInARow   int
	firstMiss      string // What the first round that missed had waited for.
	firstMissed    *round // That round, or nil.
}

// round is one run of a script.
type round struct {
	fault  *aimedFault
	number int // The first round has the number 1.

	stranded []*registerOp // The writes that a leader got while its messages were dropped.
}

// wait is what a script waits for.
type wait struct {
	holds func() bool
	until time.Time // By the clock Cluster.awake.
}

// StartNemesis begins one round. Call Nemesis until the round has ended, and then StopNemesis.
func (c *Cluster) StartNemesis(name NemesisFault) error {
	store, isStore := c.driver.(*linKVStore)
	switch {
	case !isStore || len(c.nodes) != NemesisNodes:
		return fmt.Errorf("the nemesis needs %d nodes and the workload %s", NemesisNodes, LinKV)
	case c.network.faults.Cut():
		return errors.New("the network is still cut: put heal: all before this step")
	case slices.ContainsFunc(c.nodes, func(n *node) bool { return !n.running() }):
		return errors.New("not all nodes are running: put start: dead or resume: all before this step")
	}
	c.nemesis.rounds++
	c.nemesis.round = &round{fault: name.fault(), number: c.nemesis.rounds}
	c.nemesis.waiting = wait{}
	c.nemesis.resume, c.nemesis.stop = iter.Pull(func(yield func(wait) bool) {
		s := &script{c: c, store: store, yield: yield}
		s.play(c.nemesis.round.fault)
	})
	c.act()
	return nil
}

// Nemesis reports whether a round is under way. If order is not nil, the caller must carry it out.
func (c *Cluster) Nemesis() (active bool, order *fleet.Fault) {
	order = c.nemesis.order
	c.nemesis.order = nil
	return c.nemesis.round != nil, order
}

// StopNemesis ends the round, if one is under way, and undoes its faults.
func (c *Cluster) StopNemesis() {
	if c.nemesis.round != nil {
		c.nemesis.acting = true
		c.nemesis.stop()
		c.nemesis.acting = false
		c.nemesis.round = nil
	}
}

// act runs the script until it has to wait.
func (c *Cluster) act() {
	n := &c.nemesis
	if n.acting {
		return
	}
	n.acting = true
	for n.round != nil && (!c.awake().Before(n.waiting.until) || n.waiting.holds()) {
		var more bool
		if n.waiting, more = n.resume(); !more {
			n.round = nil
		}
	}
	n.acting = false
}

// noteMisses tells the user if a pass says less than it seems to.
func (c *Cluster) noteMisses() {
	if n := c.nemesis; n.missed > 0 {
		text := fmt.Sprintf("the nodes were tested less than planned: the nemesis could not finish %d of its %s, "+
			"first round %d (%s), which waited in vain for %s. Run the scenario again on an idle machine. "+
			"If this note stays, look in the nodes' logs for what they did in that round",
			n.missed, quantity.Count(n.rounds, "round"), n.firstMissed.number, n.firstMissed.fault.name, n.firstMiss)
		c.noteRun(KindNemesis, text)
	}
}
