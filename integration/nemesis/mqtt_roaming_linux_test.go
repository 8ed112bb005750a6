package nemesis_test

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"hearsay/internal/testkit"
)

// A roamer is an MQTT client with a session, a birth and a will, which moves between peers. It reads what all publish.
type roamer struct {
	id     string
	peers  []*peer
	random *rand.Rand
	stays  atomic.Bool // it moves only after an error, and publishes no new number

	mu           sync.Mutex
	subscribed   bool
	settled      bool // it stays, and its last number is acknowledged
	acknowledged int  // its numbers up to this one, as a reading and as its retained level
	got          map[string]bool
	last         map[string]string // by topic
}

func (r *roamer) locked(do func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	do()
}

func (r *roamer) take(topic, text string) {
	r.locked(func() {
		r.got[topic+" "+text] = true
		r.last[topic] = text
	})
}

func (r *roamer) run(ctx context.Context) {
	for pending := false; ctx.Err() == nil; time.Sleep(pollEvery) {
		c := dialMQTT(r.peers[r.random.IntN(len(r.peers))], r.id, r.take)
		if !r.subscribed && c.subscribe("#") { // once, so that a lost filter shows
			r.locked(func() { r.subscribed = true })
		}
		c.publish(mqttRetain, "state/"+r.id, "online")
		for left := r.random.IntN(20); c.err == nil && ctx.Err() == nil && (left > 0 || r.stays.Load()); left-- {
			time.Sleep(pollEvery)
			pending = pending || !r.stays.Load()
			r.locked(func() { r.settled = !pending })
			number := fmt.Sprint(r.acknowledged + 1)
			if !pending {
				c.publish(0, "$ping", "")
			} else if c.publish(0, "reading/"+r.id, number) && c.publish(mqttRetain, "level/"+r.id, number) {
				pending = false
				r.locked(func() { r.acknowledged++ })
			}
		}
		c.drop()
	}
}

// lacks says what r has yet to get of another client, whose state is given.
func (r *roamer) lacks(other *roamer, state string) (what string) {
	var count int
	other.locked(func() { count = other.acknowledged })
	r.locked(func() {
		for topic, want := range map[string]string{"state/" + other.id: state, "level/" + other.id: fmt.Sprint(count)} {
			if r.last[topic] != want {
				what = fmt.Sprintf("%s ends on %q for %s, want %q", r.id, r.last[topic], topic, want)
			}
		}
		for number := 1; number <= count; number++ {
			if !r.got[fmt.Sprint("reading/", other.id, " ", number)] {
				what = fmt.Sprintf("%s lacks reading %d of %s", r.id, number, other.id)
			}
		}
	})
	return what
}

func (c *cluster) awaitRoamers(what string, roamers []*roamer, holds func(*roamer) bool) {
	c.t.Helper()
	for _, r := range roamers {
		c.await(r.id+" "+what, func() (ok bool) {
			r.locked(func() { ok = holds(r) })
			return ok
		})
	}
}

// performOnPeers is perform for a cluster without native writers and readers.
func (c *cluster) performOnPeers(s step) {
	switch s.action {
	case killReader, resumeReader:
	case pause:
		c.t.Log(s)
		chosen, _ := c.split(s.peers)
		for _, p := range chosen {
			p.process.setPaused(true)
		}
		time.Sleep(longDelay) // so that their clients give up
	default:
		c.perform(s)
	}
}

// cutOffAClient has a partition last until its far side shows a will. The client never connects again, so it ends online only
// if its connection has survived.
func (c *cluster) cutOffAClient() {
	c.t.Helper()
	var topic string
	c.await("a client that stays has sent its birth", func() bool {
		id := fmt.Sprint("fixed", c.now().Milliseconds())
		topic = "state/" + id
		conn := dialMQTT(c.peers[0], id, func(string, string) {})
		c.t.Cleanup(conn.drop)
		return conn.publish(mqttRetain, topic, "online")
	})
	awaitState := func(p *peer, want string) {
		c.t.Helper()
		c.await("peer "+p.name+" shows the client "+want, func() bool {
			got, _ := exec.Command(peerProgram, "get", "--via", p.api(), "--raw", topic).Output() // it may not have the topic yet
			return strings.TrimSpace(string(got)) == want
		})
	}
	near, far := c.peers[0], c.peers[1]
	awaitState(far, "online")
	c.perform(step{action: partition, peers: []string{near.name}})
	awaitState(far, "offline")
	awaitState(near, "online")
	c.perform(step{action: heal})
	awaitState(far, "online")
}

func TestMQTTClientsThatMoveEndOnTheTruth(t *testing.T) {
	testkit.Slow(t)
	needHosts(t)
	t.Parallel()
	seed := cmp.Or(*seedFlag, 1+rand.Uint64N(1e9))
	t.Log("seed", seed)
	w := newWorkspace(t)
	c := &cluster{workspace: w, peers: newPeers(w, true)}
	for _, p := range c.peers {
		p.flags = append(p.flags, "--mqtt", p.ip+":1883", "--mqtt-anonymous", "--quiet")
		p.start()
	}
	c.awaitMesh()
	var roamers []*roamer
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	mortal, switchOff := context.WithCancel(t.Context())
	defer switchOff()
	for i, ctx := range []context.Context{mortal, t.Context(), t.Context(), t.Context()} {
		r := &roamer{id: fmt.Sprint("r", i), peers: c.peers, random: rand.New(rand.NewPCG(seed, uint64(i))), got: map[string]bool{}, last: map[string]string{}}
		r.stays.Store(true)
		roamers = append(roamers, r)
		running.Go(func() { r.run(ctx) })
	}
	c.awaitRoamers("has subscribed", roamers, func(r *roamer) bool { return r.subscribed })
	for _, r := range roamers {
		c.await("a disk has the session of "+r.id, func() bool { return c.hasSavedSession(r.id) })
		r.stays.Store(false)
	}
	c.awaitRoamers("has published", roamers, func(r *roamer) bool { return r.acknowledged > 0 })

	c.cutOffAClient()
	for _, s := range plan(seed, shortRounds, []string{"none"}) {
		c.performOnPeers(s)
	}
	for _, r := range roamers {
		r.stays.Store(true)
	}
	c.awaitRoamers("has its last acknowledgement", roamers, func(r *roamer) bool { return r.settled })
	switchOff()

	var wrong string
	c.poll(func() bool {
		wrong = ""
		for _, r := range roamers[1:] {
			wrong = cmp.Or(wrong, r.lacks(roamers[0], "offline"))
			for _, other := range roamers[1:] {
				wrong = cmp.Or(wrong, r.lacks(other, "online"))
			}
		}
		return wrong == ""
	})
	if wrong != "" {
		t.Error(wrong)
	}
}

// hasSavedSession reports whether a file of values has a client's filter. SUBACK does not wait for that.
func (c *cluster) hasSavedSession(id string) bool {
	files, err := filepath.Glob(c.path("*.data/values/*"))
	c.must(err)
	record := regexp.MustCompile(`"client":"` + id + `"[^{]*"filters"`)
	return slices.ContainsFunc(files, func(path string) bool {
		text, _ := os.ReadFile(path) // it may have been replaced
		return record.Match(text)
	})
}
