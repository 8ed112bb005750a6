package nemesis_test

import (
	"testing"

	"hearsay/internal/testkit"
)

// The only peer that has a log larger than memory is replaced, and the new disk stalls during the copy. Then a second peer
// joins, since a peer that is alone cannot know that it has everything.
func TestAReplacementWithAStalledDiskLosesNothing(t *testing.T) {
	testkit.Slow(t)
	needHosts(t)
	t.Parallel()
	w := newWorkspace(t)
	peers := newPeers(w, true)
	old, second := peers[0], peers[1]
	c := &cluster{workspace: w, withData: true, peers: []*peer{old}, writers: map[string]*writer{old.name: {peer: old}}}
	old.prepareForFloods()
	old.start()
	finishWriters := c.startWriters(*seedFlag)
	c.perform(step{action: flood, peers: []string{old.name}})
	c.perform(step{action: replaceStalled, peers: []string{old.name}})
	finishWriters()

	second.prepareForFloods()
	second.start()
	c.peers = append(c.peers, second)
	c.awaitMesh()
	second.awaitCaughtUp()
	c.wantNoAnomaly()
}

func TestPromisesHoldUnderRandomFaultsOfStorage(t *testing.T) {
	testkit.Slow(t)
	needHosts(t)
	first := nightlySeed(t)
	t.Parallel()
	forEachSeed(t, first, func(t *testing.T, seed uint64) {
		w := newWorkspace(t)
		peers := newPeers(w, true)
		for _, p := range peers {
			p.prepareForFloods()
		}
		c := startCluster(w, peers)
		c.runPlan(seed, storagePlan(seed, c.readerNames()))
	})
}
