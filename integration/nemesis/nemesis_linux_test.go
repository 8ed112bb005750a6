package nemesis_test

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"hearsay/internal/nightly"
	"hearsay/internal/testkit"
)

var (
	seedFlag = flag.Uint64("nemesis.seed", 1, "the seed of the first plan; 0 draws one")
	forFlag  = flag.Duration("nemesis.for", 0, "run long plans, one seed after another, for this long; 0 runs one short plan")
)

// longRounds take about five minutes. Each plan has a new mesh, so a failure comes soon, and its seed alone repeats the faults.
const longRounds = 40

func TestPromisesHoldUnderRandomFaults(t *testing.T) {
	testkit.Slow(t)
	needHosts(t)
	t.Parallel()
	rounds := shortRounds
	if *forFlag > 0 {
		rounds = longRounds
	}
	forEachSeed(t, *seedFlag, func(t *testing.T, seed uint64) {
		c := newCluster(t, true)
		c.runPlan(seed, plan(seed, rounds, c.readerNames()))
	})
}

// nightlySeed returns the first seed of a test that only the nightly tier and -nemesis.for run.
func nightlySeed(t *testing.T) uint64 {
	if *forFlag == 0 {
		nightly.Only(t)
		if seed, err := strconv.ParseUint(os.Getenv("SEED"), 10, 64); err == nil {
			return seed
		}
	}
	return *seedFlag
}

// forEachSeed runs a test for one seed after another, until it fails or -nemesis.for has passed. For 0 it draws the first seed.
func forEachSeed(t *testing.T, seed uint64, test func(t *testing.T, seed uint64)) {
	if seed == 0 {
		seed = 1 + rand.Uint64N(1e9)
	}
	for end := time.Now().Add(*forFlag); ; seed++ {
		passed := t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) { test(t, seed) })
		if !passed || time.Now().After(end) {
			return
		}
	}
}

func (c *cluster) runPlan(seed uint64, steps []step) {
	lateReadersReturn := c.leaveLateReaders()
	finishWriters := c.startWriters(seed)
	for _, s := range steps {
		c.perform(s)
	}
	finishWriters()
	c.awaitMesh()
	// A repeat or a report of a loss may show only with the next message.
	c.writeOnce()
	c.catchUp()
	lateReadersReturn()
	c.catchUp()
	c.wantNoAnomaly()
}

// The paused peer finds the end of the others' runs in its sockets, and gets their next runs over new links.
func TestRunsStayInOrderAtAPeerThatWasPaused(t *testing.T) {
	testkit.Slow(t)
	needHosts(t)
	t.Parallel()
	c := newCluster(t, true)
	lateReadersReturn := c.leaveLateReaders()
	paused, others := peerNames[:1], peerNames[1:]
	write := func() {
		ctx, cancel := context.WithTimeout(t.Context(), patience)
		defer cancel()
		for range 5 {
			for _, name := range others {
				c.writers[name].writeNext(ctx)
			}
			time.Sleep(writeEvery)
		}
		c.must(ctx.Err())
	}
	c.peers[0].process.setPaused(true)
	write()
	c.perform(step{action: kill, peers: others})
	c.perform(step{action: start, peers: others})
	write()
	c.perform(step{action: unpause, peers: paused})
	c.awaitMesh()
	c.writeOnce()
	c.catchUp()
	lateReadersReturn()
	c.catchUp()
	c.wantNoAnomaly()
}

// blackout kills all peers while only they have some acknowledged messages. Nothing in it depends on timing. It returns the
// texts of those messages, and of one that the readers had and that is sent again after the blackout.
func blackout(c *cluster) (unread []string, sentAgain string) {
	c.t.Helper()
	sentAgain = c.writeOnce()[0]
	first := c.writers[peerNames[0]]
	again := len(first.history()) - 1
	c.catchUp()
	for _, name := range c.readerNames() {
		c.perform(step{action: killReader, reader: name})
	}
	unread = c.writeOnce()
	c.setOnce()
	c.perform(step{action: kill, peers: peerNames})
	c.perform(step{action: start, peers: peerNames})
	c.awaitMesh()
	for i, name := range c.readerNames() {
		c.perform(step{action: resumeReader, reader: name, peers: []string{peerNames[(i+1)%len(peerNames)]}})
	}
	ctx, cancel := context.WithTimeout(c.t.Context(), patience)
	defer cancel()
	first.publish(ctx, again)
	c.must(ctx.Err())

	var later []string
	c.await("every reader has a message from after the blackout", func() bool {
		later = append(later, c.writeOnce()...)
		time.Sleep(writeEvery)
		return !slices.ContainsFunc(c.history().Readings, func(r reading) bool {
			return !slices.ContainsFunc(r.Got, func(d delivery) bool { return slices.Contains(later, d.Text) })
		})
	})
	return unread, sentAgain
}

func TestABlackoutCostsNothingWithData(t *testing.T) {
	testkit.Slow(t)
	needHosts(t)
	t.Parallel()
	c := newCluster(t, true)
	blackout(c)
	c.catchUp()
	c.wantNoAnomaly()
}

// This shows that the test can fail. The only difference from the one above is the flag --data.
func TestTheCheckerCatchesABlackoutWithoutData(t *testing.T) {
	testkit.Slow(t)
	needHosts(t)
	t.Parallel()
	c := newCluster(t, false)
	unread, sentAgain := blackout(c)
	want := []anomaly{{publishedTwice, "writer " + peerNames[0], sentAgain}, {valueLost, "peer " + peerNames[0], onceTopic}}
	for name, r := range c.readers {
		for i, writer := range peerNames {
			// Not lostSilently: docs/reference/readers.md promises a gap.
			if slices.Contains(r.reading().Writers, writer) {
				want = append(want, anomaly{lost, name, unread[i]})
			}
		}
	}
	found := c.verdict()
	t.Logf("as expected, the checker finds %v", found)
	for _, a := range want {
		if !slices.Contains(found, a) {
			t.Errorf("the checker does not find %v", a)
		}
	}
}
