package nemesis_test

import (
	"context"
	"encoding/json"
	"fmt"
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
)

const (
	// slowLine is the rate of the line in these tests, in bits a second.
	slowLine = 4_000_000
	// A blackout also repeats the ten seconds since the disks took the position, in which two writers fill two windows at most.
	blackoutWindows = 3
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
	}
	// Mosquitto loses messages when it is killed, so it is only stopped.
	restartHQ = bridgeFault{"the head office restarts", 1, func(b *bridged) { b.restart(b.hq, syscall.SIGTERM) }}
	hqFaults  = []bridgeFault{
		restartHQ, killFarEnd,
		{"both ends are killed", 2, func(b *bridged) { b.failOver(syscall.SIGKILL, b.holder(), b.farEnd()) }},
		{"the head office has a blackout", blackoutWindows, func(b *bridged) { b.restart(b.hq, syscall.SIGKILL) }},
	}
)

func TestABridgeLosesNothingInAResetAndAFailoverAtEachEnd(t *testing.T) {
	needHosts(t)
	t.Parallel()
	w := newWorkspace(t)
	newBridged(w, newSite(w, "hq", 2)).runFaults([]bridgeFault{resetLine, killFarEnd, stopHolder})
}

func TestABridgeToAMeshUnderAllFaults(t *testing.T) {
	needHosts(t)
	nightly.Only(t)
	t.Parallel()
	w := newWorkspace(t)
	newBridged(w, newSite(w, "hq", 2)).runFaults(inRandomOrder(t, lineFaults, lineFaults, shopFaults, hqFaults))
}

func TestABridgeToMosquittoUnderAllFaults(t *testing.T) {
	needHosts(t)
	nightly.Only(t)
	t.Parallel()
	w := newWorkspace(t)
	newBridged(w, newMosquittoSite(w, "hq")).runFaults(inRandomOrder(t, lineFaults, shopFaults, []bridgeFault{restartHQ}))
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

// newBridged returns when the bridge is connected, and both readers read.
func newBridged(w *workspace, hq *site) *bridged {
	shop := newSite(w, "shop", 2)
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
		var diverging []anomaly
		b.poll(func() bool {
			want := w.from.retained(w.from.peers[0], w.from.name+"/values/")
			if len(want) == 0 {
				b.t.Fatalf("%s has no values", w.from.name)
			}
			diverging = nil
			for _, p := range w.to.peers {
				got := w.to.retained(p, w.prefix+w.from.name+"/values/")
				diverging = append(diverging, checkRetained(p.machine, got, want, w.from.lastAtQoS0)...)
			}
			if len(diverging) > 0 {
				time.Sleep(5 * time.Second) // each look leaves a session behind
			}
			return len(diverging) == 0
		})
		h := w.history()
		found = slices.Concat(found, diverging, checkCrossing(h))
		data, err := json.MarshalIndent(h, "", "\t")
		b.must(err)
		b.must(os.WriteFile(b.path("to-"+w.to.name+".json"), data, 0o600))
		b.t.Logf("%s: %d events, %d repeats", h.Reader, len(h.Got), len(h.Got)-len(slices.Compact(slices.Sorted(slices.Values(h.Got)))))
	}
	b.shop.report(found)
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
			s, _ := near.status()
			for _, far = range b.hq.peers {
				if strings.HasSuffix(s.Bridge.Addr, far.mqttAddr()) && !slices.Contains(without, near) && !slices.Contains(without, far) {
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
