// Package simfleet is a fleet of simulated peers: fleet.Fleet over lab/internal/sim. Time is virtual. It passes in Sleep alone, and
// then the same seed and the same calls give the same run; or, for people who watch, as fast as the clock.
package simfleet

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"

	"hearsay/internal/core/wire"
	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/kit/framelog"
	"hearsay/lab/internal/sim"
	"hearsay/peer/node"
)

const (
	Engine = "sim"
	// step is how much time passes before the fleet looks at links, tells events, and sees whether ctx has ended.
	step = 50 * time.Millisecond
	// tick is the same where time passes with the clock.
	tick = 10 * time.Millisecond
)

type Fleet struct {
	fleet.Hub // events are queued under mu, and told without it
	spans     spans
	frames    *framelog.Log // nil unless the fleet is Live, or observed
	instant   func()        // of Observe; or nil
	release   func()        // likewise: tells the spans that only the observer has seen

	mu      sync.Mutex // of all that follows
	world   *sim.World
	places  []*place
	looked  time.Duration
	network fleet.Network
	traced  wire.Context // of the message that is being published
	data    bool         // peers have disks
	pace    fleet.Pace
	news    bool // an event was queued since run last looked

	stop   context.CancelFunc // of time that passes with the clock; nil if it passes in Sleep
	closed chan struct{}      // closed when that has ended
}

// place is a host, and what the simulator does not keep of its peer.
type place struct {
	host    *sim.Host
	run     int
	started time.Time
	sent    uint64          // announcements, of this run
	eager   map[string]bool // links, as they were looked at last
	spans   *recorder       // likewise; nil while there are none
	sub     subscription    // of a reader
	member  membership      // of a worker

	history *sim.Subscription // tells what it has from before its start; nil without a disk
	syncing []chan<- error    // of the callers that wait for its disk, in order
}

// New returns a fleet without peers, whose time passes in Sleep. Spans are told to spans, which may be nil.
func New(c sim.Config, spans func(*tracepb.ResourceSpans)) *Fleet {
	f := &Fleet{world: sim.New(c), pace: fleet.Pace{Speed: 1}}
	f.spans.tell = spans
	f.world.Watch((*watcher)(f))
	return f
}

// Live is New for a fleet whose time passes with the clock. A machine that is too slow has it pass more slowly.
func Live(c sim.Config, spans func(*tracepb.ResourceSpans)) *Fleet {
	c.Sampled = spans != nil
	f := New(c, spans)
	var ctx context.Context
	ctx, f.stop = context.WithCancel(context.Background())
	f.closed = make(chan struct{})
	f.keepFrames()
	go f.followClock(ctx)
	return f
}

func (f *Fleet) Virtual() bool { return f.stop == nil }

func (f *Fleet) Engine() string { return Engine }

// World is the simulator, for its counters.
func (f *Fleet) World() *sim.World { return f.world }

func (f *Fleet) Now() time.Time {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.world.Time()
}

// Sleep is fleet.Fleet's. It also returns a promise that the simulator saw broken; then time stands still for good.
func (f *Fleet) Sleep(ctx context.Context, d time.Duration) error {
	if !f.Virtual() {
		return f.sleepLive(ctx, d)
	}
	for end := f.Now().Add(d); ; {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err := f.pass(min(step, end.Sub(f.Now()))); err != nil || !f.Now().Before(end) {
			return err
		}
	}
}

// pass lets some time pass, and tells what happened in it.
func (f *Fleet) pass(d time.Duration) error {
	defer f.tell()
	f.mu.Lock()
	defer f.mu.Unlock()
	w := f.world
	due := w.Now() >= f.looked+step
	if due {
		f.looked = w.Now()
		f.look()
	}
	if f.broken() == nil {
		f.run(d, due)
		f.tellRecovered()
	}
	return f.broken()
}

// tell tells what is queued. It is called without mu.
func (f *Fleet) tell() {
	f.Tell()
	f.spans.flush()
}

func (f *Fleet) broken() error {
	if v := f.world.Failed(); v != nil {
		return fmt.Errorf("a promise was broken, %w", v)
	}
	return nil
}

func (f *Fleet) Peers() []fleet.Peer {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.peers()
}

func (f *Fleet) peers() []fleet.Peer {
	list := make([]fleet.Peer, len(f.places))
	for i, p := range f.places {
		list[i] = p.peer()
	}
	return list
}

func (p *place) peer() fleet.Peer {
	return fleet.Peer{
		Number: p.host.Number, Name: p.host.Name, ID: string(p.host.ID()), Addr: p.host.Addr().String(),
		Run: p.run, Alive: p.host.Alive(), Paused: p.host.Paused(), Started: p.started,
	}
}

// running is a peer that can be asked. The caller holds mu.
func (f *Fleet) running(number int) (*place, error) {
	if number < 1 || number > len(f.places) {
		return nil, fmt.Errorf("there is no peer %d", number)
	}
	p := f.places[number-1]
	return p, p.peer().Answers()
}

func (f *Fleet) Status(_ context.Context, peer int) (*node.Status, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	p, err := f.running(peer)
	if err != nil {
		return nil, err
	}
	m := p.host.Status()
	s := node.StatusOf(&m, f.world.Time())
	s.Addr = p.host.Addr().String()
	s.Announce = node.AnnounceStatus{Sent: p.sent, Multicast: "works"}
	return &s, nil
}

func (f *Fleet) Publish(ctx context.Context, peer int, text []byte) (fleet.Published, error) {
	return f.Post(ctx, peer, fleet.Post{Text: text})
}

func (f *Fleet) Can(fleet.FaultKind) error { return nil }

func (f *Fleet) Do(_ context.Context, fault fleet.Fault) error {
	defer f.tell()
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := fault.Check(f.peers()); err != nil {
		return err
	}
	if len(fault.Peers) > 0 && slices.Max(fault.Peers) > sim.MaxPeers {
		return fleet.Cannot("there can be at most %d peers here", sim.MaxPeers)
	}
	f.Queue(fleet.Did(f.world.Time(), fault))
	if fault.Power {
		f.cutPower(fault.Peers)
	}
	for _, n := range fault.Peers {
		if n > len(f.places) {
			h := f.world.Add(sim.Options{Firewalled: fault.Unreachable, Data: f.data})
			f.places = append(f.places, &place{host: h})
			f.spoil(n)
		}
		f.apply(fault.Kind, f.places[n-1])
	}
	if fault.Kind == fleet.Stop {
		alive := func(n int) bool { return f.places[n-1].host.Alive() }
		f.world.Until(time.Minute, time.Millisecond, func() bool { return !slices.ContainsFunc(fault.Peers, alive) })
		for _, n := range fault.Peers {
			f.ended(f.places[n-1], fleet.Stop)
		}
	}
	if !fault.OfNetwork() {
		return f.broken()
	}
	f.network = f.network.With(fault)
	switch fault.Kind {
	case fleet.Heal:
		f.world.Heal()
	case fleet.Partition:
		f.world.Partition(fault.Groups...)
	default:
		f.spoil(fault.Peers...)
	}
	return f.broken()
}

func (f *Fleet) apply(k fleet.FaultKind, p *place) {
	switch k {
	case fleet.Start:
		p.run++
		p.started, p.eager, p.sent, p.spans = f.world.Time(), nil, 0, nil
		p.host.Start() // which Observe tells, with the new ID
		if p.host.HasDisk() && p.run > 1 {
			p.history = p.host.SubscribeHistory()
		}
	case fleet.Kill:
		p.host.Kill()
		f.ended(p, k)
	case fleet.Stop:
		p.host.Stop() // which takes a while
	case fleet.Pause:
		p.host.Pause()
		f.note(p, fleet.Event{Kind: fleet.Paused})
	case fleet.Resume:
		f.note(p, fleet.Event{Kind: fleet.Resumed})
		p.host.Resume()
	}
}

func (f *Fleet) note(p *place, e fleet.Event) {
	e.At, e.Peer, e.Run = f.world.Time(), p.host.Number, p.run
	f.news = true
	f.Queue(e)
}

// spoil tells the simulator what is wrong between some peers and all others.
func (f *Fleet) spoil(peers ...int) {
	if n := f.network; len(n.Isolated)+len(n.Delay)+len(n.Loss) == 0 && len(peers) == 1 && peers[0] == len(f.places) {
		return // a new peer in a network without such faults
	}
	set := func(a, b *place) {
		by := f.network.Delay[a.host.Number]
		f.world.Spoil(a.host, b.host, sim.Spoiling{
			Cut:   slices.Contains(f.network.Isolated, a.host.Number) || slices.Contains(f.network.Isolated, b.host.Number),
			Delay: by.Mean - by.By, Jitter: 2 * by.By, Loss: f.network.Loss[a.host.Number],
		})
	}
	for _, n := range peers {
		for _, other := range f.places {
			if p := f.places[n-1]; p != other {
				set(p, other)
				set(other, p)
			}
		}
	}
}

func (f *Fleet) Close() error {
	if f.stop != nil {
		f.stop()
		<-f.closed
	}
	f.mu.Lock()
	for _, p := range f.places {
		p.host.Kill()
	}
	f.mu.Unlock()
	f.tell()
	return nil
}
