package nemesis_test

import (
	"context"
	"encoding/json"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"testing"
	"time"
)

// A cluster is a mesh with its writers and readers.
type cluster struct {
	*workspace
	withData bool
	peers    []*peer
	writers  map[string]*writer // by the name of the peer
	readers  map[string]reader  // those that the nemesis kills and moves
	late     []*stream          // one for each peer: they take a position at the start, and resume when all is over
	since    time.Duration      // when every reader had got a message

	valueWriters []*writer
	floods       []write
	replays      []replay
	outages      []outage
	retired      []*peer
	vanished     []time.Duration

	// replacing guards a change of peers against the streams. The slice itself is never changed.
	replacing sync.Mutex
}

// newCluster returns when the mesh is whole, and every reader has had a message.
func newCluster(t *testing.T, withData bool) *cluster {
	w := newWorkspace(t)
	return startCluster(w, newPeers(w, withData))
}

// startCluster is newCluster for peers that are prepared.
func startCluster(w *workspace, peers []*peer) *cluster {
	c := &cluster{workspace: w, withData: peers[0].folder != "", peers: peers, writers: map[string]*writer{}}
	for _, p := range c.peers {
		p.start()
		c.writers[p.name] = &writer{peer: p}
	}
	c.awaitMesh()
	c.readers = map[string]reader{
		"listen": newFileListener(w),
		"exec":   newExecListener(w, peerNames[:2]),
		"lines":  c.newStream("lines", writersAt(peerNames), false),
		"events": c.newStream("events", peerNames[1:], true),
		"mirror": newMirror(w),
	}
	for i, name := range c.readerNames() {
		c.readers[name].resume(c.peers[i%len(c.peers)])
	}
	c.warmUp()
	return c
}

func (c *cluster) newStream(name string, writers []string, events bool) *stream {
	return &stream{workspace: c.workspace, peers: c.currentPeers, events: events, seen: reading{Reader: name, Writers: writers}}
}

func (c *cluster) currentPeers() []*peer {
	c.replacing.Lock()
	defer c.replacing.Unlock()
	return c.peers
}

func (c *cluster) readerNames() []string { return slices.Sorted(maps.Keys(c.readers)) }

func (c *cluster) awaitMesh() {
	c.t.Helper()
	c.await("all peers have a link and the same root", func() bool {
		roots := map[string]bool{}
		for _, p := range c.peers {
			s, ok := p.status()
			if !ok || len(s.Links) == 0 {
				return false
			}
			roots[s.Root] = true
		}
		return len(roots) == 1
	})
}

// warmUp writes until the readers read. Peers agree only roughly on the moment at which a reader began, so the first messages
// are not due.
func (c *cluster) warmUp() {
	c.t.Helper()
	c.await("every reader has a first message", func() bool {
		c.writeOnce()
		return !slices.ContainsFunc(c.history().Readings, func(r reading) bool { return len(r.Got) == 0 })
	})
	c.since = c.now()
}

// writeOnce has each writer publish one message, and returns their texts.
func (c *cluster) writeOnce() []string {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), patience)
	defer cancel()
	var texts []string
	for _, name := range peerNames {
		w := c.writers[name]
		i := w.writeNext(ctx)
		texts = append(texts, w.history()[i].Text)
	}
	c.must(ctx.Err())
	return texts
}

// startWriters returns a function that waits until each writer has its last acknowledgement.
func (c *cluster) startWriters(seed uint64) (finish func()) {
	ctx, cancel := context.WithCancel(c.t.Context())
	stop := make(chan struct{})
	var running sync.WaitGroup
	for i, p := range c.peers {
		random := rand.New(rand.NewPCG(seed, uint64(1+i)))
		messages := c.writers[p.name]
		running.Go(func() { messages.run(ctx, stop, random) })
		valueRandom := rand.New(rand.NewPCG(seed, uint64(1+len(peerNames)+i)))
		values := newValueWriter(p, valueRandom)
		c.valueWriters = append(c.valueWriters, values)
		running.Go(func() { values.run(ctx, stop, valueRandom) })
	}
	c.t.Cleanup(running.Wait)
	return func() {
		c.t.Helper()
		close(stop)
		defer time.AfterFunc(patience, cancel).Stop()
		running.Wait()
		if ctx.Err() != nil {
			c.t.Fatal("gave up waiting until every write is acknowledged")
		}
	}
}

// leaveLateReaders gives each peer a reader that takes a position and goes away.
func (c *cluster) leaveLateReaders() (comeBack func()) {
	var late []*stream
	for _, p := range c.peers {
		s := c.newStream("late at "+p.name, writersAt(peerNames), false)
		s.seen.CatchesUp = true
		s.resume(p)
		c.await("a late reader has a first message", func() bool {
			c.writeOnce()
			return len(s.reading().Got) > 0
		})
		s.kill()
		s.seen.Since = c.now()
		late = append(late, s)
	}
	return func() {
		for i, s := range late {
			s.resume(c.peers[(i+1)%len(c.peers)])
		}
		c.late = late
	}
}

func (c *cluster) history() history {
	h := history{Writes: c.writes(), Replays: c.replays, Outages: c.outages, Vanished: c.vanished}
	for _, name := range c.readerNames() {
		if r := c.readers[name].reading(); r.Mirrors {
			h.Mirrors = append(h.Mirrors, r)
		} else {
			h.Readings = append(h.Readings, r)
		}
	}
	c.addValues(&h)
	for _, s := range c.late {
		h.Readings = append(h.Readings, s.reading())
	}
	// Standard output has a position only with a data folder.
	if c.withData {
		for _, p := range slices.Concat(c.peers, c.retired) {
			h.Readings = append(h.Readings, p.stdout())
		}
	}
	for i := range h.Readings {
		h.Readings[i].Since = max(h.Readings[i].Since, c.since)
	}
	return h
}

// writes returns those of all writers and floods, without those of values.
func (c *cluster) writes() []write {
	var writes []write
	for _, name := range slices.Sorted(maps.Keys(c.writers)) {
		writes = append(writes, c.writers[name].history()...)
	}
	return append(writes, c.floods...)
}

// stdout returns what the peer has printed: the messages of the other peers.
func (p *peer) stdout() reading {
	others := slices.DeleteFunc(slices.Clone(peerNames), func(name string) bool { return name == p.name })
	return reading{
		Reader:  "stdout of " + p.machine,
		Writers: writersAt(others),
		Since:   p.joined,
		Until:   p.leaving,
		Visits:  []visit{{Machine: p.machine}},
		Got:     p.printed(p.output(), 0),
	}
}

// catchUp waits until no reader lacks a message, and all have the last values. If patience ends first, the checker says which.
func (c *cluster) catchUp() {
	c.poll(func() bool {
		passing := []rule{lost, lostSilently, valueLost, diverged}
		return !slices.ContainsFunc(check(c.history()), func(a anomaly) bool { return slices.Contains(passing, a.Rule) })
	})
}

// verdict saves the history, and returns its anomalies.
func (c *cluster) verdict() []anomaly {
	c.t.Helper()
	clear(c.outputs) // a program may have changed what it had printed
	h := c.history()
	data, err := json.MarshalIndent(h, "", "\t")
	c.must(err)
	c.must(os.WriteFile(c.path("history.json"), data, 0o600))
	c.summarize(h)
	return check(h)
}

func (c *cluster) summarize(h history) {
	c.t.Helper()
	var failed, acknowledgements int
	for _, w := range h.Writes {
		failed += w.Failed
		acknowledgements += len(w.IDs)
	}
	c.t.Logf("%d writes, %d acknowledgements, %d failed attempts", len(h.Writes), acknowledgements, failed)
	c.t.Logf("%d writes of values, to %d topics", len(h.ValueWrites), len(topicsOf(h.ValueWrites)))
	for _, o := range h.Outages {
		c.t.Logf("the disk of %s took nothing for %v", o.Machine, (o.To - o.From).Round(time.Second/10))
	}
	readings := slices.Concat(h.Readings, h.Mirrors)
	for _, r := range h.Replays {
		readings = append(readings, r.reading)
	}
	for _, r := range readings {
		var missed, gaps int
		for _, d := range r.Got {
			missed += d.Missed
			if d.Gap {
				gaps++
			}
		}
		c.t.Logf("%s: %d messages, %d missed, %d gaps", r.Reader, len(r.Got), missed, gaps)
	}
}

// anomaliesShown is how many of each rule a failure prints, so that a frequent one hides no other.
const anomaliesShown = 10

func (c *cluster) wantNoAnomaly() {
	c.t.Helper()
	for _, p := range c.peers {
		c.audit(p, checkEnd) // a short answer without a warning gets no second chance
	}
	c.report(c.verdict())
}

// report fails the test if there are anomalies.
func (c *cluster) report(found []anomaly) {
	c.t.Helper()
	counts := map[rule]int{}
	for _, a := range found {
		counts[a.Rule]++
		if counts[a.Rule] <= anomaliesShown {
			c.t.Error(a)
		}
	}
	if len(counts) > 0 {
		c.t.Errorf("anomalies in all: %v", counts)
	}
}
