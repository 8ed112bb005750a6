package nemesis_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"hearsay/internal/nightly"
	"hearsay/internal/testkit"
)

const (
	// slowLine is the rate of the line in these tests, in bits a second.
	slowLine = 4_000_000
	// A blackout also repeats the ten seconds since the disks took the position, in which two writers fill two windows at most.
	blackoutWindows = 3
	// pauseAfterFailover is how long a pause goes on after the bridge has moved, so that the backlog crosses first.
	pauseAfterFailover = 15 * time.Second
	// uncopiedEvents is how many events a peer receives between its last copy and the loss of its disk. That takes several round trips.
	uncopiedEvents = 100
)

// A shop has two peers with a bridge. The head office has two peers, or one Mosquitto:
//
//	shop1, shop2 ── 4 Mbit/s, 80 ms ── hq1, hq2
//	shop/#  ──►  shops/7/shop/#
//	hq/#    ◄──  hq/#
type bridged struct {
	*workspace
	shop, hq *site
	line     *wan
	ways     [2]*way
}

// A way is one direction of the bridge.
type way struct {
	from, to *site
	prefix   string // that its topics get
	rounds   []crossingRound
}

// A bridgeFault returns when all that it has broken runs again.
type bridgeFault struct {
	name    string
	windows int // how many it may repeat between two meshes
	do      func(*bridged)
}

var (
	resetLine  = bridgeFault{"the connection is reset", 0, (*bridged).reset}
	stopHolder = bridgeFault{"the holder is stopped", 1, func(b *bridged) { b.failOver(syscall.SIGTERM, b.holder()) }}
	killFarEnd = bridgeFault{"the far end is killed", 1, func(b *bridged) { b.failOver(syscall.SIGKILL, b.farEnd()) }}

	// A paused peer repeats a window when it resumes, beside the window that the failover repeats.
	pauseHolder = bridgeFault{"the holder is paused", 2, func(b *bridged) { b.pause(b.holder()) }}
	pauseFarEnd = bridgeFault{"the far end is paused", 2, func(b *bridged) { b.pause(b.farEnd()) }}

	lineFaults = []bridgeFault{
		resetLine,
		{"the line is cut", 0, func(b *bridged) { b.cut(func() {}) }},
		{"the line stalls", 0, (*bridged).stall},
	}
	shopFaults = []bridgeFault{
		stopHolder,
		{"the holder is killed", 1, func(b *bridged) { b.failOver(syscall.SIGKILL, b.holder()) }},
		{"the shop has a blackout", blackoutWindows, func(b *bridged) { b.restart(b.shop, syscall.SIGKILL) }},
		{"the shop has a blackout during a cut", blackoutWindows, func(b *bridged) { b.cut(func() { b.restart(b.shop, syscall.SIGKILL) }) }},
		pauseHolder,
	}
	// Mosquitto loses messages when it is killed, so it is only stopped.
	restartHQ = bridgeFault{"the head office restarts", 1, func(b *bridged) { b.restart(b.hq, syscall.SIGTERM) }}
	hqFaults  = []bridgeFault{
		restartHQ, killFarEnd, pauseFarEnd,
		{"both ends are killed", 2, func(b *bridged) { b.failOver(syscall.SIGKILL, b.holder(), b.farEnd()) }},
		{"the head office has a blackout", blackoutWindows, func(b *bridged) { b.restart(b.hq, syscall.SIGKILL) }},
	}
)

func TestABridgeLosesNothingInAResetAndAFailoverAtEachEnd(t *testing.T) {
	testkit.Slow(t)
	needHosts(t)
	t.Parallel()
	w := newWorkspace(t)
	newBridged(w, newSite(w, "hq", 2)).runFaults([]bridgeFault{resetLine, killFarEnd, stopHolder})
}

func TestABridgeToAMeshUnderAllFaults(t *testing.T) {
	testkit.Slow(t)
	needHosts(t)
	nightly.Only(t)
	t.Parallel()
	w := newWorkspace(t)
	newBridged(w, newSite(w, "hq", 2)).runFaults(inRandomOrder(t, lineFaults, lineFaults, shopFaults, hqFaults))
}

func TestABridgeToMosquittoUnderAllFaults(t *testing.T) {
	testkit.Slow(t)
	needHosts(t)
	nightly.Only(t)
	t.Parallel()
	w := newWorkspace(t)
	newBridged(w, newMosquittoSite(w, "hq")).runFaults(inRandomOrder(t, lineFaults, shopFaults, []bridgeFault{restartHQ, pauseFarEnd}))
}

func TestABridgeLosesNothingWithTheDiskOfTheReceivingPeer(t *testing.T) {
	testkit.Slow(t)
	needHosts(t)
	nightly.Only(t)
	t.Parallel()
	w := newWorkspace(t)
	// The third peer of each site gives messages their second copy while one peer is away.
	shop := newSite(w, "shop", 3)
	hq := newSite(w, "hq", 3)
	for _, p := range slices.Concat(shop.peers, hq.peers) {
		p.flags = append(p.flags, "--copies", "2")
	}
	bridgeSites(w, shop, hq).runFaults(inRandomOrder(t, []bridgeFault{
		{"the holder loses its disk", 1, func(b *bridged) { b.loseDisk(b.shop, b.holder()) }},
		{"the far end loses its disk", 1, func(b *bridged) { b.loseDisk(b.hq, b.farEnd()) }},
	}))
}

func inRandomOrder(t *testing.T, lists ...[]bridgeFault) []bridgeFault {
	seed, err := strconv.ParseUint(os.Getenv("SEED"), 10, 64)
	if err != nil {
		seed = *seedFlag
	}
	t.Log("seed", seed)
	faults := slices.Concat(lists...)
	rand.New(rand.NewPCG(seed, 0)).Shuffle(len(faults), func(i, j int) { faults[i], faults[j] = faults[j], faults[i] })
	return faults
}

// newBridged is bridgeSites for a shop of two peers.
func newBridged(w *workspace, hq *site) *bridged { return bridgeSites(w, newSite(w, "shop", 2), hq) }

// bridgeSites returns when the bridge is connected, and both readers read.
func bridgeSites(w *workspace, shop, hq *site) *bridged {
	b := &bridged{workspace: w, shop: shop, hq: hq, line: newWAN(w, shop.peers, hq.peers, slowLine)}
	b.ways = [2]*way{{from: shop, to: hq, prefix: "shops/7/"}, {from: hq, to: shop}}
	shop.bridgeTo(hq, "--bridge-out", "shop/#=shops/7/", "--bridge-in", "hq/#")
	for _, way := range b.ways {
		way.to.start(way.to.peers...)
	}
	// The way in begins with the bridge's first subscription, and a stream at a moment on which peers agree only roughly.
	for _, way := range b.ways {
		way.to.awaitWhole()
		way.to.read(way.topic())
	}
	for _, way := range b.ways {
		conn := dialMQTTWith(patience, way.from.peers[0], "first", nil)
		w.await("a first message has crossed", func() bool {
			text := strconv.Itoa(len(way.from.begun))
			way.from.begun = append(way.from.begun, text)
			return conn.publish(0, way.from.name+"/events", text) && len(way.history().Got) > 0
		})
		conn.drop()
	}
	return b
}

func (w *way) topic() string { return w.prefix + w.from.name + "/events" }

func (w *way) history() crossingHistory {
	got := w.to.events(w.topic()) // first, so that each of them has begun
	w.from.mu.Lock()
	defer w.from.mu.Unlock()
	return crossingHistory{
		Reader: "the reader at " + w.to.name, Got: got, Begun: slices.Clip(w.from.begun), Acknowledged: slices.Clip(w.from.acknowledged), Rounds: w.rounds,
	}
}

func (b *bridged) runFaults(faults []bridgeFault) {
	stop, stopWriters := context.WithCancel(b.t.Context())
	var writers sync.WaitGroup
	b.t.Cleanup(writers.Wait)
	defer stopWriters()
	for _, s := range []*site{b.shop, b.hq} {
		for _, p := range s.peers {
			writers.Go(func() { s.write(b.t.Context(), stop, p) })
		}
	}
	for _, f := range faults {
		if b.hq.mosquitto != "" { // a foreign broker takes each message at least once
			f.windows = max(f.windows, 1)
		}
		for _, w := range b.ways {
			h := w.history()
			w.rounds = append(w.rounds, crossingRound{Fault: f.name, Windows: f.windows, Begun: len(h.Begun), Got: len(h.Got)})
		}
		b.awaitTraffic()
		b.t.Logf("%s %s", time.Now().Format("15:04:05.000"), f.name)
		f.do(b)
		b.shop.awaitWhole()
		b.hq.awaitWhole()
		b.awaitTraffic()
	}
	stopWriters()
	writers.Wait()
	b.judge()
}

// awaitTraffic waits until each writer has begun some more events, and all that was acknowledged by then has crossed.
func (b *bridged) awaitTraffic() {
	b.t.Helper()
	for _, w := range b.ways {
		from := len(w.history().Begun)
		for _, p := range w.from.peers {
			b.await("the writer at "+p.machine+" goes on", func() bool {
				others := func(text string) bool { return !strings.HasPrefix(text, p.machine) }
				return len(slices.DeleteFunc(slices.Clone(w.history().Begun[from:]), others)) > valueEvery
			})
		}
		b.awaitCrossed(w)
	}
}

// awaitCrossed ends the test unless all events cross that are acknowledged by now.
func (b *bridged) awaitCrossed(w *way) {
	b.t.Helper()
	due := w.history().Acknowledged
	var found []anomaly
	if !b.poll(func() bool {
		h := w.history()
		h.Acknowledged = due
		found = checkCrossing(h)
		return !slices.ContainsFunc(found, func(a anomaly) bool { return a.Rule == lost })
	}) {
		b.shop.report(found)
		b.t.FailNow()
	}
}

func (b *bridged) judge() {
	b.t.Helper()
	var found []anomaly
	for _, w := range b.ways {
		b.awaitCrossed(w)
		diverging := b.awaitValues(w, func(string) bool { return true })
		h := w.history()
		found = slices.Concat(found, diverging, checkCrossing(h))
		data, err := json.MarshalIndent(h, "", "\t")
		b.must(err)
		b.must(os.WriteFile(b.path("to-"+w.to.name+".json"), data, 0o600))
		b.t.Logf("%s: %d events, %d repeats", h.Reader, len(h.Got), len(h.Got)-len(slices.Compact(slices.Sorted(slices.Values(h.Got)))))
	}
	b.shop.report(found)
}

// awaitValues waits until the receiving site has the writing site's values of some topics. It returns the differences that remain.
func (b *bridged) awaitValues(w *way, counts func(name string) bool) (diverging []anomaly) {
	b.t.Helper()
	read := func(s *site, p *peer, prefix string) map[string]string {
		texts := s.retained(p, prefix+w.from.name+"/values/")
		maps.DeleteFunc(texts, func(name, _ string) bool { return !counts(name) })
		return texts
	}
	b.poll(func() bool {
		want := read(w.from, w.from.peers[0], "")
		if len(want) == 0 {
			b.t.Fatalf("%s has no values", w.from.name)
		}
		diverging = nil
		for _, p := range w.to.peers {
			diverging = append(diverging, checkRetained(p.machine, read(w.to, p, w.prefix), want, w.from.lastWrites())...)
		}
		if len(diverging) > 0 {
			time.Sleep(5 * time.Second) // each look leaves a session behind
		}
		return len(diverging) == 0
	})
	return diverging
}

// holder waits until a peer of the shop is connected, and returns it.
func (b *bridged) holder() *peer {
	p, _ := b.awaitConnection()
	return p
}

// farEnd returns the host that it is connected to.
func (b *bridged) farEnd() *peer {
	_, p := b.awaitConnection()
	return p
}

// awaitConnection waits for one between two hosts other than the given ones.
func (b *bridged) awaitConnection(without ...*peer) (near, far *peer) {
	b.t.Helper()
	b.await("the bridge is connected", func() bool {
		for _, near = range b.shop.peers {
			if slices.Contains(without, near) { // If it is paused, it does not answer.
				continue
			}
			s, _ := near.status()
			for _, far = range b.hq.peers {
				if strings.HasSuffix(s.Bridge.Addr, far.mqttAddr()) && !slices.Contains(without, far) {
					return true
				}
			}
		}
		return false
	})
	return near, far
}

func (b *bridged) awaitDown(holder *peer) {
	b.t.Helper()
	b.await("the bridge is down", func() bool {
		s, _ := holder.status()
		return s.Bridge.State == "down"
	})
}

// reset breaks the connection at the shop, as a router does that has forgotten it. The head office notices nothing.
func (b *bridged) reset() {
	p := b.holder()
	const rules = "table ip cut { chain out { type filter hook output priority 0; ip daddr %s0/24 meta l4proto tcp reject with tcp reset; }; }"
	p.run(p.onHost("nft", fmt.Sprintf(rules, b.hq.peers[0].lan.subnet))...)
	b.awaitDown(p)
	p.run(p.onHost("nft", "flush ruleset")...)
}

// cut drops all packets, until the bridge has noticed that and something else has happened.
func (b *bridged) cut(meanwhile func()) {
	p := b.holder()
	b.line.setCut(true)
	b.awaitDown(p)
	meanwhile()
	b.line.setCut(false)
}

// stall drops the head office's packets for so short a time that the connection may last.
func (b *bridged) stall() {
	before := b.line.back.dropped.Load()
	b.line.back.cut.Store(true)
	time.Sleep(3 * time.Second)
	b.await("the line drops a packet", func() bool { return b.line.back.dropped.Load() > before })
	b.line.back.cut.Store(false)
}

// failOver ends peers, and starts them again when others have taken their place.
func (b *bridged) failOver(signal syscall.Signal, peers ...*peer) {
	b.shop.stopPeers(peers, signal)
	b.awaitConnection(peers...)
	b.shop.start(peers...)
}

func (b *bridged) restart(s *site, signal syscall.Signal) {
	s.stopPeers(s.peers, signal)
	s.start(s.peers...)
}

// pause stops a process, as a virtual machine is stopped, until the bridge has left it and has brought newer values. When the process
// resumes, it finds the older ones in its socket.
func (b *bridged) pause(p *peer) {
	b.t.Helper()
	alone := len(b.hq.peers) == 1 && p == b.hq.peers[0]
	holder := b.holder()
	p.process.setPaused(true)
	if alone {
		b.awaitDown(holder)
	} else {
		b.awaitConnection(p)
	}
	time.Sleep(pauseAfterFailover)
	p.process.setPaused(false)
	b.shop.awaitWhole()
	b.hq.awaitWhole()
	b.awaitTraffic()
	// The values are checked now, because the next fault would repair them with a new connection.
	for _, w := range b.ways {
		diverging := b.awaitValues(w, w.from.finishedTopics())
		if len(diverging) > 0 {
			b.shop.report(diverging)
			b.t.FailNow()
		}
	}
}

// loseDisk replaces a peer that receives from the bridge by one with an empty folder. The peer's neighbors get nothing in its last
// moments, so each event that it acknowledges too early is lost.
func (b *bridged) loseDisk(s *site, p *peer) {
	b.t.Helper()
	others := slices.DeleteFunc(slices.Clone(s.peers), func(other *peer) bool { return other == p })
	s.stream.kill() // At that peer, the reader would get the events that its site loses.
	s.stream.resume(others[0])
	received := func() int {
		status, _ := p.status()
		return status.Bridge.Received + status.MQTT.Received
	}
	s.dropPackets(others, []*peer{p})
	before := received()
	b.await(p.machine+" receives events that it cannot copy", func() bool { return received() >= before+uncopiedEvents })
	s.stopPeers([]*peer{p}, syscall.SIGKILL)
	b.must(os.RemoveAll(p.folder))
	b.awaitConnection(p)
	// The dead peer's kernel still has the copies, and would deliver them over a link that is open.
	for _, other := range others {
		b.await(other.machine+" has closed its link to "+p.machine, func() bool {
			status, ok := other.status()
			return ok && !status.hasLinkTo(p)
		})
		other.run(other.onHost("nft", "flush ruleset")...)
	}
	p.start()
}
