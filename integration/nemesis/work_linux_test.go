package nemesis_test

import (
	"encoding/json"
	"os"
	"slices"
	"testing"
	"time"

	"hearsay/internal/nightly"
	"hearsay/internal/testkit"
)

// A crew is a cluster whose readers are the members of two consumer groups. In billing one works, and in printing all do.
type crew struct {
	*cluster
	billing, printing []worker
	causes            []cause
}

// newCrew returns when all have joined. The groups must get every write from then on.
func newCrew(t *testing.T) *crew {
	w := newWorkspace(t)
	c := &crew{cluster: &cluster{workspace: w, withData: true, peers: newPeers(w, true), writers: map[string]*writer{}, readers: map[string]reader{}}}
	for _, p := range c.peers {
		p.start()
		c.writers[p.name] = &writer{peer: p}
	}
	c.awaitMesh()
	for _, name := range []string{"1", "2"} {
		c.billing = append(c.billing, &execWorker{workspace: w, name: "billing-" + name, group: "billing"})
		c.printing = append(c.printing, &httpWorker{workspace: w, name: "printing-" + name, group: "printing"})
	}
	for i := range c.billing { // at a and c
		for _, member := range []worker{c.billing[i], c.printing[i]} {
			c.readers[member.reading().Reader] = member
			member.resume(c.peers[2*i])
		}
	}
	c.since = c.now()
	return c
}

func (c *crew) work() workHistory {
	h := workHistory{Writes: c.writes(), Since: c.since, Causes: c.causes}
	h.Groups = []groupWork{{Name: "billing", Writers: execWriters}, {Name: "printing", Writers: peerNames, Shares: true}}
	for i, members := range [][]worker{c.billing, c.printing} {
		for _, member := range members {
			h.Groups[i].Jobs = append(h.Groups[i].Jobs, member.jobs()...)
		}
	}
	return h
}

// catchUp holds the writers up until the groups have handled all. If patience ends first, the checker says what they lack.
func (c *crew) catchUp() {
	for _, w := range c.writers {
		w.turn.Lock()
		defer w.turn.Unlock()
	}
	c.poll(func() bool {
		return !slices.ContainsFunc(checkWork(c.work()), func(a anomaly) bool { return a.Rule == lost || a.Rule == lostSilently })
	})
}

// endure takes the steps of a round, and waits until all is whole again. So a later repeat needs a later cause.
func (c *crew) endure(steps ...step) {
	c.t.Helper()
	var round []timedStep
	for _, s := range steps {
		time.Sleep(s.delay)
		s.delay = 0
		began := c.now()
		c.perform(s)
		round = append(round, timedStep{s, began, c.now()})
	}
	c.awaitMesh()
	c.catchUp()
	time.Sleep(recentWork)
	c.causes = append(c.causes, causesOf(round, c.now())...)
}

func (c *crew) wantNoAnomaly() {
	c.t.Helper()
	c.writeOnce() // a repeat may show only with the next message
	c.catchUp()
	h := c.work()
	data, err := json.MarshalIndent(h, "", "\t")
	c.must(err)
	c.must(os.WriteFile(c.path("history.json"), data, 0o600))
	for _, g := range h.Groups {
		told := slices.DeleteFunc(slices.Clone(g.Jobs), func(j job) bool { return !j.reportsLoss() })
		c.t.Logf("%s: %d jobs for %d writes, %d with a report of a loss", g.Name, len(g.Jobs), len(h.Writes), len(told))
	}
	c.report(checkWork(h))
}

// Each fault comes alone here, so the bounds of its repeats are narrow.
func TestWorkersRepeatLittleAfterEachFault(t *testing.T) {
	testkit.Slow(t)
	needHosts(t)
	t.Parallel()
	c := newCrew(t)
	finishWriters := c.startWriters(*seedFlag)
	for _, name := range c.readerNames() {
		time.Sleep(writeEvery)
		member := c.readers[name].(worker)
		member.leave()
		c.catchUp()
		member.resume(c.peers[slices.Index(c.readerNames(), name)%2*2])
	}
	time.Sleep(recentWork) // so that no fault explains a repeat of those
	a := []string{"a"}
	c.endure(
		step{action: killReader, reader: "billing-1"}, step{action: killReader, reader: "printing-1"},
		step{action: resumeReader, reader: "billing-1", peers: a}, step{action: resumeReader, reader: "printing-1", peers: a},
	)
	c.endure(step{action: partition, peers: []string{"a", "b"}}, step{action: heal, delay: 3 * recentWork})
	c.endure(step{action: kill, peers: a}, step{action: start, peers: a, delay: longDelay})
	finishWriters()
	c.wantNoAnomaly()
}

func TestWorkersSkipNothingUnderRandomFaults(t *testing.T) {
	testkit.Slow(t)
	needHosts(t)
	rounds := longRounds / 2 // each waits for the mesh
	if *forFlag == 0 {
		nightly.Only(t)
		rounds = shortRounds
	}
	t.Parallel()
	forEachSeed(t, *seedFlag, func(t *testing.T, seed uint64) {
		c := newCrew(t)
		finishWriters := c.startWriters(seed)
		p := newPlanner(seed, c.readerNames())
		for range rounds {
			p.steps = nil
			p.round()
			c.endure(p.steps...)
		}
		finishWriters()
		c.wantNoAnomaly()
	})
}
