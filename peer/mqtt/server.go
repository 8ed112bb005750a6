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
	// maxClients limits the connected clients. A further client is refused as busy.
	// Each client and each delayed will uses a presence token, so maxClients + maxDelayedWills stays below node.MaxTokens.
	maxClients = 1500
	// The largest payload is the log's size limit divided by payloadShare, but at most maxPayload. A larger payload is refused.
	payloadShare = 16
	maxPayload   = 64 << 20
	// packetRoom is how many bytes a packet may have in addition to the largest payload.
	// It is twice the node's limit for the topic and headers of a message.
	packetRoom = 8 << 10
	// tick is how often the server checks files, sessions, losses and wills.
	tick = time.Second
	// sweepEvery is how often the server looks for sessions and payload parts that a dead peer has left behind.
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
	displaced     displaced

	ctx     context.Context
	stop    context.CancelCauseFunc
	release context.CancelFunc // withdraws the announcement to other peers that this server runs
	wg      sync.WaitGroup
	ready   chan struct{} // closed once the clients of other peers are known
	hashing chan struct{} // a semaphore that limits concurrent password checks

	counts      counts
	refusals    refusals
	crossings   crossings // counts the messages of clients that are bridges of other sites
	filterBytes atomic.Int64
	members     atomic.Int64 // the number of group members for shared subscriptions
	circle      atomic.Pointer[circleWarning]
	loaded      atomic.Bool // awaitValues has completed once.
	mirrorsDue  atomic.Bool // A server of release 0.4.0 has appeared, and needs copies of the sessions.

	bridgeLoss, bridgeRefusal recentWarning

	// The node's event loop locks mu to build the status, so code that holds mu would deadlock if it called the node.
	mu            sync.Mutex
	clients       map[string]*client // by sessions.TokenName of the client ID; includes disconnected clients whose will is delayed
	delayedWills  int
	clientsByHash map[string]*client
	willSlots     map[string]*client // the clients that have a will, by the topic under which that will is stored
	freeSlots     []string
	roster        roster.Roster
	rosterLoaded  bool             // The roster includes the clients of other peers.
	older         map[wire.ID]bool // servers of release 0.4.0
	clock         dating.Clock
	wall          func() time.Time
}

// tracer records a span for each delivery to a client. Package telemetry implements it.
type tracer interface{ Delivered(*attempt.Delivery) }

// publishers records which MQTT client published a message, for that message's span. Package telemetry implements it.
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
	if _, err := n.Status(context.Background()); err != nil { // This fails if the node is closed.
		return nil, err
	}
	s := &Server{
		gate: openGate(n, cfg.Telemetry), cfg: cfg, log: cmp.Or(cfg.Log, slog.New(slog.DiscardHandler)), files: files,
		ready:   make(chan struct{}),
		hashing: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2)), // Password checks use at most half of the CPUs.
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

// every starts a goroutine that calls do once per period, until the server stops.
func (s *Server) every(period time.Duration, do func()) {
	s.wg.Go(func() {
		for sleep(s.ctx, period) {
			do()
		}
	})
}

// sleep waits for d. It returns false if ctx ends first.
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

// acquire takes a slot in a channel that is used as a lock or semaphore. Unlike a mutex, it stops waiting when ctx ends. That matters
// because the holder may block for a long time.
func acquire(ctx context.Context, lock chan struct{}) error {
	select {
	case lock <- struct{}{}:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// tryAcquire is like acquire, but returns false instead of waiting.
func tryAcquire(lock chan struct{}) bool {
	select {
	case lock <- struct{}{}:
		return true
	default:
		return false
	}
}

// Addrs returns the listeners' addresses, such as tcp://127.0.0.1:1883, in the order of Config.Listen.
func (s *Server) Addrs() []string { return slices.Clone(s.urls) }

// Close publishes the wills, saves the sessions and ends all connections.
// A will whose Will Delay has not passed stays stored, so that other peers or this peer after a restart can deliver it.
// Call Close before you close the node.
func (s *Server) Close() {
	s.mu.Lock()
	s.stop(errStopping)
	s.mu.Unlock()
	for _, l := range s.listeners {
		_ = l.Close() // A WebSocket listener may already have been closed by its HTTP server.
	}
	s.wg.Wait()
	ctx, cancel := context.WithTimeout(context.Background(), finishWithin)
	defer cancel()
	s.mirrorAll(ctx)
	s.onLoop(func(time.Time) { s.core.SetOverlay(nil) })
	s.release()
}

// enter adds a goroutine that the server did not start to s.wg, so that Close waits for it. It returns false if the server is already
// stopping.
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
