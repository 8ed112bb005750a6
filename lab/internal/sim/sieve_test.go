package sim

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/wire"
	"hearsay/internal/nightly"
	"hearsay/internal/quantity"
)

const (
	panelRate  = 128 << 10 // The camera sends four times as much.
	frameBytes = 2 << 10
	frameEvery = 4 * time.Millisecond
	alarmEvery = 200 * time.Millisecond
)

// cell is a mesh in which a camera streams transient readings, and a panel has a narrow line.
type cell struct {
	*World
	t                  *testing.T
	rng                *rand.Rand
	cam, vision, panel *Host
	others             []*Host
	listeners          []*Listener
	streaming          bool
	refused            int // how often a publisher could not publish
}

// newCell returns a settled mesh. The seed decides which machine has which role, but the panel is the root in every other seed.
func newCell(t *testing.T, seed uint64, peers int) *cell {
	c := &cell{World: New(Config{Seed: seed, RetainBytes: 16 << 20}), t: t, rng: rand.New(rand.NewPCG(seed, 1)), streaming: true}
	for range peers {
		c.Add(Options{}).Start()
	}
	c.Run(8 * time.Second)
	hosts := slices.Clone(c.hosts)
	c.rng.Shuffle(peers, func(i, j int) { hosts[i], hosts[j] = hosts[j], hosts[i] })
	if seed%2 == 0 {
		root := slices.Index(hosts, slices.MinFunc(hosts, func(a, b *Host) int { return cmp.Compare(a.id, b.id) }))
		hosts[0], hosts[root] = hosts[root], hosts[0]
	}
	c.panel, c.cam, c.vision, c.others = hosts[0], hosts[1], hosts[2], hosts[3:]
	c.panel.Narrow(panelRate)
	return c
}

// eachCell runs a schedule for several seeds, in meshes of 3 to 12 peers.
func eachCell(t *testing.T, least int, schedule func(c *cell)) {
	seeds := uint64(8)
	if testing.Short() {
		seeds = 2
	}
	if nightly.On() {
		seeds = 60
	}
	for seed := uint64(1); seed <= seeds; seed++ {
		peers := max(least, []int{3, 3, 5, 6, 12, 8}[(seed-1)/2%6])
		t.Run(fmt.Sprintf("seed=%d,peers=%d", seed, peers), func(t *testing.T) { schedule(newCell(t, seed, peers)) })
	}
}

func (c *cell) listen(h *Host, filter string) *Listener {
	f, err := wire.ParseFilter(filter)
	if err != nil {
		c.t.Fatal(err)
	}
	c.listeners = append(c.listeners, h.Listen(f))
	return c.listeners[len(c.listeners)-1]
}

func (c *cell) post(h *Host, topic string, size int) {
	if _, err := h.PostTransient(wire.Head{Topic: topic}, false, Text(size, "%v", c.Now())); err != nil {
		c.refused++
	}
}

// stream publishes a batch of messages at each interval, while the streams are on and the peer runs.
func (c *cell) stream(h *Host, topic string, size, batch int, every time.Duration) {
	c.After(every, func() {
		if !c.streaming || !h.Alive() || h.Stopping() {
			return
		}
		for range batch {
			c.post(h, topic, size)
		}
		c.stream(h, topic, size, batch, every)
	})
}

// film starts the camera's readings and alarms, and their usual readers.
func (c *cell) film() (readings, alarms *Listener) {
	readings = c.listen(c.vision, "cam/#")
	alarms = c.listen(c.panel, "alarm/+")
	c.stream(c.cam, "cam/1", frameBytes, 5, 5*frameEvery)
	c.stream(c.cam, "alarm/door", 20, 1, alarmEvery)
	return readings, alarms
}

func (c *cell) awaitSieve(h *Host) {
	c.t.Helper()
	c.Run(3 * time.Second)
	c.Until(10*time.Second, 100*time.Millisecond, func() bool { return h.Status().Sieved })
	if !h.Status().Sieved {
		c.t.Fatalf("%s has no sieve at %v: %+v", h.Name, c.Now(), h.Status().Line)
	}
}

// finish ends the streams, and wants that each reader has got its messages. Only the lossy ones may be told of a loss instead.
func (c *cell) finish(lossy ...*Listener) {
	c.t.Helper()
	c.streaming = false
	c.Run(12 * time.Second)
	if v := c.Failed(); v != nil {
		c.t.Fatal(v)
	}
	for i, l := range c.listeners {
		if v := l.Skipped(); v != nil {
			c.t.Error(v)
		}
		if l.Missed() > 0 && !slices.Contains(lossy, l) {
			c.t.Errorf("reader %d, at %s, has missed %d messages", i, l.sub.host.Name, l.Missed())
		}
	}
}

// wantDelay wants that a share of a reader's messages has arrived within a time.
func (c *cell) wantDelay(l *Listener, percent int, most time.Duration) {
	c.t.Helper()
	delays := slices.Sorted(slices.Values(l.Delays))
	if len(delays) == 0 {
		c.t.Fatalf("the reader at %s has got nothing", l.sub.host.Name)
	}
	if got := delays[(len(delays)-1)*percent/100]; got > most {
		c.t.Errorf("%d%% of the messages at %s took up to %v, want %v", percent, l.sub.host.Name, got, most)
	}
}

func (c *cell) wantNobodySlowed() {
	c.t.Helper()
	if throttle := c.cam.Status().Throttle; c.refused > 0 || throttle.Machine != "" {
		c.t.Errorf("%d messages were refused, and the backpressure is %+v", c.refused, throttle)
	}
}

func TestANarrowLineCarriesOnlyWhatItsReadersWant(t *testing.T) {
	eachCell(t, 3, func(c *cell) {
		readings, alarms := c.film()
		c.Run(15 * time.Second)
		c.wantNobodySlowed()
		if got := c.panel.downlink.carried; got > 6*panelRate { // The tree may take some seconds to settle.
			c.t.Errorf("the panel's line has carried %v bytes", got)
		}
		c.finish()
		c.wantDelay(alarms, 50, 50*time.Millisecond)
		c.wantDelay(readings, 80, 50*time.Millisecond)
		c.wantDelay(readings, 100, 2*time.Second)
	})
}

func TestANewReaderBehindASieveGetsAllLaterMessages(t *testing.T) {
	eachCell(t, 3, func(c *cell) {
		c.film()
		c.stream(c.vision, "log/vision", 100, 1, 5*time.Millisecond)
		c.awaitSieve(c.panel)
		for i := range 40 {
			topic := fmt.Sprint("new/", i)
			c.listen(c.panel, topic)
			c.Run(time.Microsecond)
			c.post(c.cam, topic, 20)
			c.post(c.cam, "alarm/now", 20) // The stub before it leaves before the new filter has arrived.
			c.Run(time.Duration(c.rng.IntN(100_000)) * time.Microsecond)
		}
		c.finish()
	})
}

func TestAPublisherThatStopsDoesNotRelyOnASieve(t *testing.T) {
	eachCell(t, 3, func(c *cell) {
		c.film()
		c.awaitSieve(c.panel)
		c.Spoil(c.cam, c.vision, Spoiling{Delay: 300 * time.Millisecond})
		c.post(c.cam, "cam/last", 20)
		c.post(c.cam, "alarm/last", 20)
		c.cam.Stop()
		c.finish()
	})
}

func TestASieveLosesNothingWhenOtherPeersComeAndGo(t *testing.T) {
	eachCell(t, 5, func(c *cell) {
		c.film()
		c.stream(c.panel, "cam/panel", 50, 1, 70*time.Millisecond)
		c.awaitSieve(c.panel)
		for range 4 {
			h := c.others[c.rng.IntN(len(c.others))]
			[]func(){h.Stop, h.Kill, h.Crash}[c.rng.IntN(3)]()
			c.Run(time.Duration(2500+c.rng.IntN(2000)) * time.Millisecond)
			h.Start()
			c.Run(time.Duration(c.rng.IntN(1000)) * time.Millisecond)
		}
		c.awaitSieve(c.panel)
		c.finish()
	})
}

func TestTwoNarrowLinesSlowNobody(t *testing.T) {
	eachCell(t, 4, func(c *cell) {
		second := c.others[0]
		second.Narrow(panelRate)
		c.listen(second, "alarm/#")
		c.film()
		c.awaitSieve(c.panel)
		c.awaitSieve(second)
		c.Run(4 * time.Second)
		alarms := c.listen(second, "alarm/door")
		c.Run(3 * time.Second)
		c.wantNobodySlowed()
		c.finish()
		c.wantDelay(alarms, 75, 50*time.Millisecond)
	})
}

func TestAPanelThatStartsDuringAStreamGetsNoHistory(t *testing.T) {
	eachCell(t, 3, func(c *cell) {
		c.panel.Stop()
		c.Run(3 * time.Second)
		c.listen(c.vision, "cam/#")
		c.stream(c.cam, "cam/1", frameBytes, 5, 5*frameEvery)
		c.stream(c.cam, "alarm/door", 20, 1, alarmEvery)
		c.Run(5 * time.Second)
		c.panel.Start()
		c.Run(50 * time.Millisecond)
		alarms := c.listen(c.panel, "alarm/#")
		c.Run(12 * time.Second)
		c.wantNobodySlowed()
		if got := c.panel.downlink.carried; got > 5*panelRate {
			c.t.Errorf("the panel's line has carried %v bytes", got)
		}
		c.finish()
		c.wantDelay(alarms, 50, 50*time.Millisecond)
	})
}

func TestAReaderThatWantsTooMuchIsToldAndSlowsNobody(t *testing.T) {
	eachCell(t, 3, func(c *cell) {
		greedy := c.listen(c.panel, "cam/#")
		readings, alarms := c.film()
		c.Run(20 * time.Second)
		c.wantNobodySlowed()
		c.finish(greedy, alarms)
		if got, all := len(greedy.Delays), len(readings.Delays); got < all/6 || got+int(greedy.Missed()) != all {
			c.t.Errorf("of %d readings, the panel has got %d, and was told of %d", all, got, greedy.Missed())
		}
		if v := alarms.judge.Skipped(0); v != nil {
			c.t.Error(v.What)
		}
		c.wantDelay(alarms, 50, time.Second)
	})
}

func TestAWantedBurstCrossesANarrowLineWhole(t *testing.T) {
	eachCell(t, 3, func(c *cell) {
		c.listen(c.panel, "photo")
		c.stream(c.cam, "cam/1", frameBytes, 2, 5*frameEvery)
		c.awaitSieve(c.panel)
		for range 4 * panelRate / frameBytes {
			c.post(c.cam, "photo", frameBytes)
		}
		c.Run(6 * time.Second)
		c.finish()
	})
}

func TestAnOutdatedVerdictOfNarrowLosesNothing(t *testing.T) {
	eachCell(t, 3, func(c *cell) {
		c.film()
		c.awaitSieve(c.panel)
		c.panel.Narrow(0)
		c.ShareProcessor(quantity.Bytes(len(c.hosts)) * 3 << 20)
		c.listen(c.panel, "flood")
		c.stream(c.vision, "flood", frameBytes, 20, 10*time.Millisecond)
		c.Run(3 * time.Second)
		c.finish()
	})
}

// cutOff leaves the panel as the only path between the camera and all other peers.
func (c *cell) cutOff() {
	for _, h := range append(c.others, c.vision) {
		c.Spoil(c.cam, h, Spoiling{Cut: true})
		c.Spoil(h, c.cam, Spoiling{Cut: true})
	}
}

func TestANarrowPeerThatIsTheOnlyPathRelaysAll(t *testing.T) {
	eachCell(t, 3, func(c *cell) {
		c.cutOff()
		c.Run(30 * time.Second)
		if !c.cam.LinkedTo(c.panel) {
			c.t.Skip("the camera has no path")
		}
		c.listen(c.vision, "cam/#")
		c.stream(c.cam, "cam/1", frameBytes, 40, 2*time.Second) // These bursts take the line 0.6 s, and longer for several links.
		c.Run(20 * time.Second)
		c.finish()
	})
}

func TestASieveEndsWhenItsPeerBecomesTheOnlyPath(t *testing.T) {
	eachCell(t, 3, func(c *cell) {
		readings, alarms := c.film()
		c.awaitSieve(c.panel)
		c.streaming = false
		c.Run(time.Second)
		c.streaming = true
		c.stream(c.cam, "cam/1", 100, 1, 50*time.Millisecond)
		c.cutOff()
		c.Run(12 * time.Second)
		if !c.cam.LinkedTo(c.panel) {
			c.t.Skip("the camera has no path")
		}
		later := c.listen(c.vision, "cam/#")
		c.Run(3 * time.Second)
		if len(later.Delays) < 50 {
			c.t.Errorf("the far side has got %d of 60 readings", len(later.Delays))
		}
		c.finish(readings, alarms, later)
	})
}
