package mqtt

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"time"

	"hearsay/internal/core/mqtt/bridging"
	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/core/read/group"
	"hearsay/internal/core/read/lag"
	"hearsay/peer/node"
)

const (
	// firstRetry is how long a bridge waits before it dials again. That doubles up to lastRetry, and is spread, since the bridges of
	// a head office all break at once.
	firstRetry = 250 * time.Millisecond
	lastRetry  = 8 * time.Second
	// handOverAfter is how long a bridge is down before a peer that stands by gets its turn. That one's way out may work.
	handOverAfter = time.Minute
	// savePositionEvery is how much crosses again after a blackout. The far end should still know its keys, and each save wears a card.
	savePositionEvery = 10 * time.Second
)

// Bridge joins a node's mesh to another site, or to any broker, by topic.
type Bridge struct {
	gate   *gate
	dialer dialer
	log    *slog.Logger
	report bridgeReport
	gaveUp bool // it has handed over since it was down, and has not seen another peer connect

	reportedClone string // The lineage of the last clone that was reported. Only one connection at a time accesses it.

	stop context.CancelFunc
	wg   sync.WaitGroup
}

// StartBridge runs a bridge until Close. It dials only while no other peer of the mesh does that for the same bridge, and tries again
// after each failure: [node.Status] has its state. A node can have one.
func StartBridge(n *node.Node, cfg BridgeConfig) (*Bridge, error) {
	return startBridge(n, cfg, (&net.Dialer{Control: limitSilence}).DialContext)
}

func startBridge(n *node.Node, cfg BridgeConfig, dial func(context.Context, string, string) (net.Conn, error)) (*Bridge, error) {
	settings, err := cfg.settings()
	if err != nil {
		return nil, err
	}
	if _, err := n.Status(context.Background()); err != nil { // the node is closed
		return nil, err
	}
	b := &Bridge{gate: openGate(n, cfg.Telemetry), log: cmp.Or(cfg.Log, slog.New(slog.DiscardHandler)).With("bridge", settings.group)}
	b.dialer = dialer{bridgeSettings: settings, maxPacket: b.gate.maxPacket, dial: dial}
	b.report = bridgeReport{name: settings.group, log: b.log, state: bridgeStandby, waitAt: whereMessagesWait(&cfg)}
	ctx, stop := context.WithCancel(context.Background())
	b.stop = stop
	n.ExtendStatus(func(status *node.Status) {
		if ctx.Err() == nil {
			b.report.addTo(status)
		}
	})
	b.wg.Go(func() {
		select {
		case <-n.Done():
			stop()
		case <-ctx.Done():
		}
	})
	b.wg.Go(func() {
		// The peer may have no MQTT server to do this, and a peer that stands by may be the only one that has the later value.
		r := restorer{gate: b.gate}
		for sleep(ctx, tick) {
			r.restore(ctx)
			b.gate.repairOutdated(b.log)
		}
	})
	b.wg.Go(func() {
		err := b.recordRun(ctx)
		if err != nil && ctx.Err() == nil {
			b.log.Warn("bridge: this run is not recorded, so a clone of the data folder may go unnoticed: check the disk, and restart", "err", err)
		}
		for {
			err := b.serve(ctx)
			if ctx.Err() != nil {
				return
			}
			b.gaveUp = errors.Is(err, errHandedOver)
			switch {
			case errors.Is(err, errYielded):
				b.report.standBy()
			case !b.gaveUp:
				b.report.down(err)
			}
			sleep(ctx, tick)
		}
	})
	return b, nil
}

// Close ends the connection, and leaves the bridge to a peer that stands by. Close the node after it.
func (b *Bridge) Close() {
	b.stop()
	b.wg.Wait()
}

// siteEgress is the way out of this site, for as long as the bridge is a member of its group.
type siteEgress struct {
	member     *node.Worker
	batches    chan []node.Message
	window     bridging.Window[outgoing]
	passed     uint64 // how many messages the far end has acknowledged
	unsaved    unsaved
	unreported bridging.Loss // that the next message will show a foreign broker

	comparison comparison
	compared   int // how many messages of the window a comparison has brought
	// resumesComparison says that a foreign broker has ended the connection during the comparison. It may do so for a rate limit, under
	// which a comparison that began again each time would never end.
	resumesComparison bool

	missed, gaps uint64 // of the member, as far as the window has notices of them
}

// outgoing is one message in the window.
type outgoing struct {
	node.Message
	notice   bridging.Loss // of a notice, which has no message
	compared bool          // a comparison has brought it
	size     int           // of its payload, once it is sent
	told     bridging.Loss // the loss that its last attempt reported to a foreign broker
	failure  string        // why its last attempt failed
	unfit    bool          // the bridge could not make a packet of it
}

// ofGroup reports whether the member has given it.
func (l *outgoing) ofGroup() bool { return !l.compared && l.notice == bridging.Loss{} }

// serve joins the group, and dials whenever it holds that. It returns why it is a member no more.
func (b *Bridge) serve(ctx context.Context) error {
	topics := append(b.dialer.out.Filters(), lag.NoTopic)
	member, err := b.gate.node.Join(ctx, node.GroupOptions{
		Name: b.dialer.group, Topics: topics, History: true, Window: bridging.MaxHeld, SaveEvery: savePositionEvery,
	})
	if err != nil {
		return err
	}
	defer member.Close()
	b.report.setMember(member)
	defer b.report.setMember(nil)
	o := &siteEgress{member: member, batches: make(chan []node.Message)}
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	wg.Go(func() { end(b.read(ctx, o)) })
	wg.Go(func() {
		for sleep(ctx, tick) {
			member.Alive() // the line is to blame for its silence
			b.gate.followSiteNames()
		}
	})
	for ctx.Err() == nil {
		working, changed := member.Working()
		held, release := context.WithCancel(ctx)
		wg.Go(func() {
			defer release()
			select {
			case <-changed:
			case <-held.Done():
			}
		})
		if working {
			err := b.hold(held, o)
			return cmp.Or(err, context.Cause(ctx), errYielded)
		}
		b.standBy(held)
		<-held.Done()
	}
	return context.Cause(ctx)
}

// read passes the member's messages on. Without a connection it holds the first batch.
func (b *Bridge) read(ctx context.Context, o *siteEgress) error {
	defer b.report.holds(time.Time{})
	for {
		b.report.holds(time.Time{})
		batch, err := o.member.Next(ctx)
		if err != nil {
			return err
		}
		if i := slices.IndexFunc(batch, func(m node.Message) bool { return isLogged(&m) }); i >= 0 {
			b.report.holds(time.Now().Add(-ageOf(&batch[i], b.gate.core.Now())))
		}
		select {
		case o.batches <- slices.Clone(batch):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// errHandedOver ends a member whose bridge is down, so that another gets its turn.
var errHandedOver = errors.New("another peer takes the bridge over")

// errYielded ends a member when the group has given the bridge to another peer, as after a pause or a partition. The group would
// otherwise wait forever for the messages in the window to be confirmed, and could never give the bridge to this peer again.
var errYielded = errors.New("another peer has the bridge")

// standBy reports that state. A peer that has given up goes on warning until another has connected, since all may be down in turn.
func (b *Bridge) standBy(ctx context.Context) {
	for b.gaveUp {
		if !sleep(ctx, lastRetry) {
			return
		}
		records, _ := b.gate.node.Values(ctx, group.Key(b.dialer.group)+"/#") // without them it looks again
		groups := group.List(records, nil)
		b.gaveUp = len(groups) == 0 || groups[0].Shards[0].Error != ""
	}
	b.report.standBy()
}

// hasStandby reports whether another peer in reach has the same bridge.
func (b *Bridge) hasStandby(ctx context.Context) bool {
	members, _ := b.gate.node.Tokens(ctx, group.Key(b.dialer.group)) // without them it goes on dialing
	return len(members) > 1
}

// hold keeps a connection up until the context ends, or returns errHandedOver.
func (b *Bridge) hold(ctx context.Context, o *siteEgress) error {
	b.gaveUp = false
	b.report.down(nil)
	o.member.NoteError(dialing)
	downSince := time.Now()
	for retry := firstRetry; ; retry = min(2*retry, lastRetry) {
		began := time.Now()
		passed := o.passed
		connected, err := b.connect(ctx, o)
		if ctx.Err() != nil {
			return nil
		}
		b.report.down(err)
		if !connected {
			o.resumesComparison = false   // the far end may have restarted, and lost its values
			b.report.obstacles.clearAll() // the bridge is down, which has a warning of its own
		}
		if connected {
			downSince = time.Now()
		} else if time.Since(downSince) >= handOverAfter && b.hasStandby(ctx) {
			b.log.Info("bridge: this peer cannot connect, and lets another try")
			return errHandedOver
		}
		if connected && (time.Since(began) > lastRetry || o.passed > passed) {
			retry = firstRetry
		}
		if away, ok := errors.AsType[*disconnectError](err); ok {
			b.dialer.shunned = bridging.Shuns(away.reason)
			if away.reason == packet.TakenOver {
				// The other side of a partition gets a turn. A longer one would leave the bridge idle after the heal.
				retry = lastRetry
			}
		}
		if !sleep(ctx, retry/2+rand.N(retry/2)) {
			return nil
		}
	}
}

// connect runs one connection to its end.
func (b *Bridge) connect(ctx context.Context, o *siteEgress) (connected bool, _ error) {
	here, err := b.gate.siteName(ctx)
	if err != nil {
		return false, err
	}
	b.dialer.aliases = slices.DeleteFunc(slices.Clone(b.gate.site.all()), func(name string) bool { return name == here })
	l, err := b.dialer.connect(ctx, here)
	if err != nil {
		return false, err
	}
	return true, (&bridgeConnection{bridge: b, line: l, siteEgress: o}).run(ctx)
}
