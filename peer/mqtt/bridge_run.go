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
	// firstRetry is the bridge's first delay before it dials again. The delay doubles up to lastRetry. It has jitter, because all
	// bridges to a head office break at the same time.
	firstRetry = 250 * time.Millisecond
	lastRetry  = 8 * time.Second
	// handOverAfter is how long a bridge stays down before a standby peer takes over. The standby's network route may work.
	handOverAfter = time.Minute
	// savePositionEvery is how often the bridge saves its position. After a power cut, the messages of this period are sent again. A
	// longer period risks that the far end has forgotten their idempotency keys. A shorter period wears out SD cards.
	savePositionEvery = 10 * time.Second
)

// Bridge forwards selected topics between a node's mesh and another site, or any MQTT 5 broker.
type Bridge struct {
	gate   *gate
	dialer dialer
	log    *slog.Logger
	report bridgeReport
	gaveUp bool // This peer could not connect and handed the bridge over, and has not seen another peer connect since.

	reportedClone string // The lineage of the last clone that was reported. Only one connection at a time accesses it.

	stop context.CancelFunc
	wg   sync.WaitGroup
}

// StartBridge runs a bridge until Close is called. If several peers of the mesh have the same bridge, only one of them connects. The
// bridge reconnects after each failure, and [node.Status] reports its state. A node can have only one bridge.
func StartBridge(n *node.Node, cfg BridgeConfig) (*Bridge, error) {
	return startBridge(n, cfg, (&net.Dialer{Control: limitSilence}).DialContext)
}

func startBridge(n *node.Node, cfg BridgeConfig, dial func(context.Context, string, string) (net.Conn, error)) (*Bridge, error) {
	settings, err := cfg.settings()
	if err != nil {
		return nil, err
	}
	if _, err := n.Status(context.Background()); err != nil { // This fails if the node is closed.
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
		// The bridge runs these repairs itself, because the peer may have no MQTT server. A standby runs them too, because it may be
		// the only peer that has the later value.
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

// Close ends the connection, and lets a standby peer take over the bridge. Call it before you close the node.
func (b *Bridge) Close() {
	b.stop()
	b.wg.Wait()
}

// siteEgress holds the messages that leave this site over a Bridge. It outlives connections, and lasts as long as the bridge is a
// member of its consumer group.
type siteEgress struct {
	member     *node.Worker
	batches    chan []node.Message
	window     bridging.Window[outgoing]
	passed     uint64 // how many messages the far end has acknowledged
	unsaved    unsaved
	unreported bridging.Loss // the loss that the next message will report to a foreign broker

	comparison comparison
	compared   int // how many messages in the window come from a comparison
	// resumesComparison is true if a foreign broker ended the connection during the comparison. The next connection then continues
	// that comparison. The cause may be the broker's rate limit, under which a comparison that always restarted would never finish.
	resumesComparison bool

	missed, gaps uint64 // the member's loss counters, as far as loss notices have been queued for them
}

// outgoing is one entry in the bridge's send window.
type outgoing struct {
	node.Message
	notice   bridging.Loss // set if the entry is a loss notice instead of a message
	compared bool          // The message comes from a comparison.
	size     int           // the payload size, once the message has been sent
	told     bridging.Loss // the loss that its last attempt reported to a foreign broker
	failure  string        // why its last attempt failed
	unfit    bool          // The bridge could not encode the message as a packet.
}

// ofGroup reports whether the entry is a message from the consumer group.
func (l *outgoing) ofGroup() bool { return !l.compared && l.notice == bridging.Loss{} }

// serve joins the bridge's consumer group, and connects once the group makes this peer the active member. It returns the reason why
// the membership has ended.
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
			member.Alive() // A bridge that waits for the network is not hung, so the group must not remove it.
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

// read passes batches of messages from the consumer group to the connection. While there is no connection, it blocks with one batch.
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

// errHandedOver ends the membership of a peer that cannot connect, so that a standby peer can try.
var errHandedOver = errors.New("another peer takes the bridge over")

// errYielded ends the membership when the group has assigned the bridge to another peer, for example after a pause or a partition.
// Otherwise the group would wait forever for the messages in the send window to be acknowledged, and could never assign the bridge to
// this peer again.
var errYielded = errors.New("another peer has the bridge")

// standBy reports that this peer is a standby. A peer that has handed the bridge over keeps its warning until another peer has
// connected, because every peer may fail in turn.
func (b *Bridge) standBy(ctx context.Context) {
	for b.gaveUp {
		if !sleep(ctx, lastRetry) {
			return
		}
		records, _ := b.gate.node.Values(ctx, group.Key(b.dialer.group)+"/#") // After an error, the loop tries again.
		groups := group.List(records, nil)
		b.gaveUp = len(groups) == 0 || groups[0].Shards[0].Error != ""
	}
	b.report.standBy()
}

// hasStandby reports whether another reachable peer has the same bridge.
func (b *Bridge) hasStandby(ctx context.Context) bool {
	members, _ := b.gate.node.Tokens(ctx, group.Key(b.dialer.group)) // After an error, this peer continues to dial.
	return len(members) > 1
}

// hold connects and reconnects until ctx ends. It returns errHandedOver if this peer cannot connect and a standby should try.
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
			b.report.obstacles.clearAll() // A bridge that is down has its own warning.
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
				// A peer on the other side of a partition has taken the connection, so let it work for a while. A longer delay would
				// leave the bridge idle after the partition heals.
				retry = lastRetry
			}
		}
		if !sleep(ctx, retry/2+rand.N(retry/2)) {
			return nil
		}
	}
}

// connect dials the far end, and serves that connection until it ends.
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
