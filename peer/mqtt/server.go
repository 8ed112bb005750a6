package mqtt

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"net"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"hearsay/internal/core/mqtt/dating"
	"hearsay/internal/core/mqtt/roster"
	"hearsay/internal/core/wire"
	"hearsay/peer/internal/diag/attempt"
	"hearsay/peer/node"
)

const (
	// maxClients bounds the connected clients, and with maxDelayedWills leaves some of the node's tokens to others. A further client
	// is refused as busy.
	maxClients = 1500
	// payloadShare of the log is the largest payload, and maxPayload the most that this can be. A larger one is refused.
	payloadShare = 16
	maxPayload   = 64 << 20
	// packetRoom is what a packet may have beside the largest payload: the most that the bus takes as topic and headers, twice.
	packetRoom = 8 << 10
	// tick is how often the server looks at files, sessions, losses and wills.
	tick = time.Second
	// sweepEvery is how often it looks for sessions and parts that a dead peer has left behind.
	sweepEvery = time.Hour
)

// Server is the MQTT server of one node.
type Server struct {
	*gate
	records records
	cfg     Config
	log     *slog.Logger
	files   *files

	listeners     []net.Listener
	urls          []string
	pendingLogins pendingLogins
	pauseDetector pauseDetector

	ctx     context.Context
	stop    context.CancelCauseFunc
	release context.CancelFunc // of the server's own token
	wg      sync.WaitGroup
	ready   chan struct{} // closed once the clients of other peers are known
	hashing chan struct{} // holds a value for each password that is being checked

	counts      counts
	refusals    refusals
	crossings   crossings // of the clients that are bridges
	filterBytes atomic.Int64
	members     atomic.Int64 // of groups, for shared subscriptions
	circle      atomic.Pointer[circleWarning]
	loaded      atomic.Bool // a client has waited for the values
	mirrorsDue  atomic.Bool // a server of release 0.4.0 has come into sight

	bridgeLoss, bridgeRefusal recentWarning

	// The node's loop takes mu for the status, so its holder must not call the node.
	mu            sync.Mutex
	clients       map[string]*client // by the name of their token; those too whose will is delayed
	delayedWills  int
	clientsByHash map[string]*client
	willSlots     map[string]*client // by the topic of their record
	freeSlots     []string
	roster        roster.Roster
	rosterLoaded  bool             // the roster has the clients of other peers
	older         map[wire.ID]bool // servers of release 0.4.0
	clock         dating.Clock
	wall          func() time.Time
}

// tracer is what package telemetry has for deliveries.
type tracer interface{ Delivered(*attempt.Delivery) }

// publishers is what it has for the clients of messages.
type publishers interface{ Accepted(attempt.Publication) }

// Start opens the listeners, and serves clients until Close. A node can have one server.
func Start(n *node.Node, cfg Config) (*Server, error) {
	addresses, err := cfg.addresses(n.Keys() != nil)
	if err != nil {
		return nil, err
	}
	return start(n, cfg, addresses)
}

func start(n *node.Node, cfg Config, addresses []address) (*Server, error) {
	files, err := openFiles(&cfg)
	if err != nil {
		return nil, err
	}
	if _, err := n.Status(context.Background()); err != nil { // the node is closed
		return nil, err
	}
	s := &Server{
		gate: openGate(n, cfg.Telemetry), cfg: cfg, log: cmp.Or(cfg.Log, slog.New(slog.DiscardHandler)), files: files,
		ready:   make(chan struct{}),
		hashing: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2)), // wrong passwords leave the node half of the machine
		clients: map[string]*client{}, clientsByHash: map[string]*client{}, willSlots: map[string]*client{},
		roster: roster.Roster{}, older: map[wire.ID]bool{}, wall: time.Now,
	}
	s.openRecords()
	s.ctx, s.stop = context.WithCancelCause(context.Background())
	var held context.Context
	held, s.release = context.WithCancel(context.Background())
	if err = s.listen(addresses); err == nil {
		err = s.joinServers(held)
	}
	if err != nil {
		s.Close()
		return nil, err
	}
	n.ExtendStatus(s.addStatus)
	for i, a := range addresses {
		s.acceptOn(s.listeners[i], a)
	}
	s.logWarnings()
	s.every(warnEvery, s.logWarnings)
	s.every(tick, func() { s.pauseDetector.beat() })
	s.every(tick, s.rereadFiles)
	s.every(tick, s.watchLosses)
	s.every(tick, s.tendWills)
	s.every(tick, s.followSiteNames)
	r := restorer{gate: s.gate}
	s.every(tick, func() { r.restore(s.ctx) })
	s.every(tick, func() { s.repairOutdated(s.log) })
	s.every(sysEvery, s.reportSys)
	s.every(tick, (&saver{server: s}).save)
	s.every(sweepEvery, (&sweeper{server: s}).sweep)
	return s, nil
}

// every calls do again and again, until the server stops.
func (s *Server) every(period time.Duration, do func()) {
	s.wg.Go(func() {
		for sleep(s.ctx, period) {
			do()
		}
	})
}

// sleep reports whether the time has passed before the context ended.
func sleep(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}

// acquire takes a place in a channel that serves as a lock. Its holder may wait for long, so it can be given up.
func acquire(ctx context.Context, lock chan struct{}) error {
	select {
	case lock <- struct{}{}:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// tryAcquire is acquire without the wait.
func tryAcquire(lock chan struct{}) bool {
	select {
	case lock <- struct{}{}:
		return true
	default:
		return false
	}
}

// Addrs are those of the listeners, in the order of Config.Listen, such as tcp://127.0.0.1:1883.
func (s *Server) Addrs() []string { return slices.Clone(s.urls) }

// Close publishes the wills, saves the sessions and ends all connections. A will with a delay is left to the other peers and to the
// next run. Close the node after it.
func (s *Server) Close() {
	s.mu.Lock()
	s.stop(errStopping)
	s.mu.Unlock()
	for _, l := range s.listeners {
		_ = l.Close() // its HTTP server may have done so
	}
	s.wg.Wait()
	ctx, cancel := context.WithTimeout(context.Background(), finishWithin)
	defer cancel()
	s.mirrorAll(ctx)
	s.onLoop(func(time.Time) { s.core.SetOverlay(nil) })
	s.release()
}

// enter has Close wait for a goroutine that the server did not start. It reports false if that is too late.
func (s *Server) enter() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ctx.Err() != nil {
		return false
	}
	s.wg.Add(1)
	return true
}

func (s *Server) allClients() []*client {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Values(s.clients))
}
