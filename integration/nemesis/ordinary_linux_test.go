package nemesis_test

import (
	"context"
	"encoding/json"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"hearsay/internal/testkit"
)

const (
	// smallDiskBytes holds two and a half times the smallest default log.
	smallDiskBytes = 192 << 20
	// judgeEvery keeps the oracle from taking the processor from the peers while it waits for them.
	judgeEvery = 500 * time.Millisecond
)

func TestAnInterruptedRecoveryLosesNothing(t *testing.T) {
	testkit.Slow(t)
	needHosts(t)
	t.Parallel()
	runOrdinary(t, drawOrdinaryPlan(landingSeed, 1))
}

func TestOrdinaryRandomFaultsLoseNothing(t *testing.T) {
	testkit.Slow(t)
	needHosts(t)
	first := nightlySeed(t)
	t.Parallel()
	forEachSeed(t, first, func(t *testing.T, seed uint64) { runOrdinary(t, drawOrdinaryPlan(seed, ordinaryRounds)) })
}

// ordinary is a run of the ordinary profile. Each peer has a data folder on a healthy disk, the
// right time, and the default limits:
//
//	cron, shop1, shop2, … ── bridge, 4 Mbit/s, 80 ms ── hq1
type ordinary struct {
	*workspace
	shop, hq *site
	line     *wan
	cron     *peer            // This host runs only `send --once`.
	machines map[string]*peer // These include the machines that have yet to join.

	stations map[string]*station
	inboxes  []func() inbox

	sending        context.Context // The senders run until it ends.
	senders        sync.WaitGroup
	events, values sendLog
}

func runOrdinary(t *testing.T, plan ordinaryPlan) {
	sending, stopSenders := context.WithCancel(t.Context())
	defer stopSenders()
	o := &ordinary{workspace: newWorkspace(t), sending: sending, machines: map[string]*peer{}, stations: map[string]*station{}}
	o.makeSites(plan)
	t.Cleanup(o.senders.Wait) // This runs after the peers have ended, which ends all requests.
	o.start()
	for _, r := range plan.rounds {
		o.runRound(r)
		o.awaitEvents()
	}
	stopSenders()
	o.senders.Wait()
	o.demand(func(told transcript) []anomaly { return append(told.checkEvents(), told.checkValues()...) })
	o.summarize()
}

func (o *ordinary) makeSites(plan ordinaryPlan) {
	o.shop = newSite(o.workspace, "shop", plan.last)
	o.hq = newSite(o.workspace, "hq", 1)
	o.line = newWAN(o.workspace, o.shop.peers, o.hq.peers, slowLine)
	o.cron = o.shop.peers[0].lan.newPeer(o.workspace, "cron", "cron")
	for _, p := range slices.Concat(o.shop.peers, o.hq.peers) {
		p.useOwnDisk(smallDiskBytes)
		o.machines[p.machine] = p
	}
	for _, p := range o.shop.peers[:bridgeMachines] {
		p.flags = append(p.flags, "--bridge", o.hq.peers[0].mqttAddr(), "--bridge-id", "shop",
			"--bridge-out", "+/shop/#", "--bridge-in", "+/hq/#")
	}
	o.shop.peers = o.shop.peers[:plan.first]
}

// start starts the peers, then the readers, and the senders only when all have subscribed.
func (o *ordinary) start() {
	sites := []*site{o.hq, o.shop}
	for _, s := range sites {
		s.start(s.peers...)
	}
	for _, s := range sites {
		s.awaitWhole()
		o.startStations(s)
	}
	o.setValue(o.hq, o.hq.peers[0])
	o.await("the bridge has subscribed", func() bool { return len(o.transcript().checkValues()) == 0 })
	for _, s := range sites {
		for _, p := range s.peers {
			o.startSenders(s, p)
		}
	}
	o.await("`send --once` succeeds", o.sendOnce)
	o.senders.Go(func() { repeat(o.sending, cronEvery, func() { o.sendOnce() }) })
}

func (o *ordinary) transcript() transcript {
	told := transcript{Tables: map[string]map[string]string{}}
	for _, read := range o.inboxes {
		told.Inboxes = append(told.Inboxes, read())
	}
	for _, p := range slices.Concat(o.shop.peers, o.hq.peers) {
		told.Tables[p.machine] = map[string]string{}
		for topic, value := range p.table().Values {
			told.Tables[p.machine][topic] = value.Text
		}
	}
	// These come last, so that they include everything that has been received.
	told.Events = o.events.all()
	told.Values = o.values.all()
	return told
}

// awaitEvents demands the events that are acknowledged by now, while the senders continue. The
// restarts of the next round could free a reader that is stuck, and so hide a bug.
func (o *ordinary) awaitEvents() {
	due := o.events.all()
	o.demand(func(told transcript) []anomaly {
		for i := range told.Events {
			told.Events[i].Acknowledged = i < len(due) && due[i].Acknowledged
		}
		return told.checkEvents()
	})
	o.narrate("all readers have caught up")
}

// demand ends the test unless the oracle comes to find no anomaly.
func (o *ordinary) demand(oracle func(transcript) []anomaly) {
	var told transcript
	var found []anomaly
	satisfied := o.poll(func() bool {
		time.Sleep(judgeEvery)
		told = o.transcript()
		found = oracle(told)
		return len(found) == 0
	})
	if satisfied {
		return
	}
	data, err := json.MarshalIndent(told, "", "\t")
	o.must(err)
	o.must(os.WriteFile(o.path("history.json"), data, 0o600))
	o.shop.report(found)
	byWitness := map[string]int{}
	for _, a := range found {
		byWitness[a.Witness]++
	}
	o.t.Fatalf("anomalies by witness: %v", byWitness)
}

// summarize logs the work of a run. A sender without any acknowledgement has tested nothing.
func (o *ordinary) summarize() {
	acknowledged := map[string]int{}
	all := slices.Concat(o.events.all(), o.values.all())
	for _, s := range all {
		if s.Acknowledged {
			acknowledged[s.Sender]++
		}
	}
	o.t.Logf("%d readers; acknowledgements by sender: %v", len(o.inboxes), acknowledged)
	for _, s := range all {
		if acknowledged[s.Sender] == 0 {
			o.t.Fatalf("the sender %s has got no acknowledgement", s.Sender)
		}
	}
}
