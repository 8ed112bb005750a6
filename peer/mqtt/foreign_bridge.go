package mqtt

import (
	"context"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/mqtt/dating"
	"hearsay/internal/core/mqtt/incoming"
	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/core/mqtt/sessions"
	"hearsay/internal/core/wire"
	"hearsay/peer/internal/format/parts"
	"hearsay/peer/node"
)

// This file serves the bridge of another broker, such as Mosquitto, by the rules of package incoming.

const (
	// ledgerTopics begins the topics of a ledger's pages. The hash of the client ID and the page's index follow.
	ledgerTopics = ownLevel + "/crossed/"
	// ledgerRate is how many bytes of pages a bridge writes in a second, each of which counts ledgerOverhead more. Further changes gather.
	ledgerRate     = 32 << 10
	ledgerOverhead = 256
	// A page lasts as long as a session can. While its bridge is connected, it is renewed at the age of renewAfter.
	renewAfter = 24 * time.Hour
	// circleWarnsFor is how long the status has the warning of a circle after it was last seen.
	circleWarnsFor = time.Minute
)

// bridgeState matches the one topic under $SYS that a client may publish to, as in Mosquitto.
var bridgeState, _ = wire.ParseFilter("$SYS/broker/connection/+/state")

// foreignBridge is a connection of another broker.
type foreignBridge struct {
	client   *client
	detected bool
	changed  chan struct{} // holds a value if the ledger may have changed
	saved    chan struct{} // is closed after the last save

	mu     sync.Mutex // is taken last
	ledger *incoming.Ledger
	circle incoming.Circle
	urgent bool // a change of the ledger is for a message that the disks have
}

// circleWarning is the last circle that a server has seen.
type circleWarning struct {
	node.Warning
	at time.Time
}

// isBridge knows one of MQTT 5, which has no flag for that, by its will.
func isBridge(l *packet.Login) bool {
	return l.Bridge || l.Will != nil && bridgeState.Match(l.Will.Topic)
}

// note tells the ledger something. For any other client it does nothing.
func (b *foreignBridge) note(tell func(*incoming.Ledger)) {
	if !b.detected {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	tell(b.ledger)
	select {
	case b.changed <- struct{}{}:
	default:
	}
}

// noteReceived is for each packet of the bridge.
func (b *foreignBridge) noteReceived(p *packet.Packet) {
	b.note(func(l *incoming.Ledger) {
		switch {
		case p.Type == packet.Subscribe, p.Type == packet.Unsubscribe, p.Type == packet.Publish && bridgeState.Match(p.Topic):
			l.Greeted(p.ID)
		case p.Type == packet.Publish:
			l.Received(p.ID, p.Retain)
		case p.Type == packet.Pingreq:
			l.Pinged()
		case p.Type == packet.Puback:
			b.urgent = l.Acknowledged(p.ID) || b.urgent
		}
	})
}

// noteSent is for each message to the bridge, before it can be acknowledged.
func (b *foreignBridge) noteSent(p *packet.Packet, m *node.Message, live bool) {
	b.note(func(l *incoming.Ledger) {
		if p.Retain {
			l.Sent(p.Topic, incoming.SumOf(p.Payload), p.ID)
		}
		if from := header(m, headerClient); from != "" && live {
			b.circle.Sent(p.Topic, p.Payload, from)
		}
	})
}

func (b *foreignBridge) pageTopic(index int) string {
	return ledgerTopics + b.client.hash + "/" + strconv.Itoa(index)
}

// openLedger loads what has crossed in earlier connections, at whichever peer, and keeps that up to date.
func (b *foreignBridge) openLedger() {
	c := b.client
	s := c.server
	s.awaitValues(c.ctx)
	b.ledger = new(incoming.Ledger)
	b.changed = make(chan struct{}, 1)
	b.saved = make(chan struct{})
	var oldest time.Duration
	var unread error
	s.onLoop(func(now time.Time) {
		for index := range incoming.Pages {
			v := s.table.Get(b.pageTopic(index))
			if v == nil || v.Deleted() {
				b.ledger.Touch(index)
			} else if err := b.ledger.Load(index, v.Text); err != nil {
				unread = err
			} else {
				oldest = max(oldest, s.core.Log.Instant(now)-v.Published)
			}
		}
	})
	if unread != nil {
		c.refused(refuse(causeUnavailable, 0, "a record of what has crossed a bridge cannot be read, so the wrong retained message may win once: %v", unread))
	}
	b.urgent = true
	s.wg.Go(func() { b.keepLedger(renewAfter - oldest) })
}

// keepLedger saves a change at once, unless the bridge is busy.
func (b *foreignBridge) keepLedger(renewIn time.Duration) {
	c := b.client
	defer close(b.saved)
	renew := time.NewTimer(renewIn)
	defer renew.Stop()
	for sleep(c.ctx, b.saveLedger(c.ctx)) {
		select {
		case <-c.ctx.Done():
		case <-b.changed:
		case <-renew.C:
			renew.Reset(renewAfter)
			b.note(func(l *incoming.Ledger) {
				for index := range incoming.Pages {
					l.Touch(index)
				}
			})
		}
	}
}

// closeLedger saves the last changes, for the bridge's next connection.
func (b *foreignBridge) closeLedger() {
	<-b.saved
	ctx, cancel := context.WithTimeout(context.Background(), finishWithin)
	defer cancel()
	b.saveLedger(ctx)
}

// saveLedger returns how long the next save must wait.
func (b *foreignBridge) saveLedger(ctx context.Context) (rest time.Duration) {
	c := b.client
	b.mu.Lock()
	pages := b.ledger.Changes()
	urgent := b.urgent
	b.urgent = false
	b.mu.Unlock()
	for index, text := range pages {
		w := c.server.recordOf(b.pageTopic(index), text)
		w.TTL = maxExpiry * time.Second
		if !urgent { // values at QoS 0 spare the disks, and so does their record
			w.Headers = nil
		}
		rest += time.Duration(len(text)+ledgerOverhead) * time.Second / ledgerRate
		if _, err := c.server.post(ctx, w); err != nil {
			rest = max(rest, tick)
			b.note(func(l *incoming.Ledger) {
				l.Touch(index)
				b.urgent = b.urgent || urgent
			})
			if c.ctx.Err() == nil {
				c.refused(refuse(refusalOf(err).cause, 0, "what has crossed a bridge is not saved, so the wrong retained message may win when it connects again: %v", err))
			}
		}
	}
	return rest
}

// judge says what to do with a client's message. If the verdict is Overrule, the mesh's value is on its way.
func (b *foreignBridge) judge(p *packet.Packet) (incoming.Verdict, error) {
	s := b.client.server
	doubts := false
	b.note(func(l *incoming.Ledger) { doubts = p.Retain && !bridgeState.Match(p.Topic) && l.Doubts(p.Topic) })
	if !doubts {
		return incoming.Take, nil
	}
	var value *incoming.Value
	s.onLoopInline(func(time.Time) { value = b.valueOf(s.table.Get(p.Topic)) })
	sum := incoming.SumOf(p.Payload)
	var verdict incoming.Verdict
	b.note(func(l *incoming.Ledger) { verdict = l.Judge(p.Topic, sum, value) })
	if verdict != incoming.Overrule {
		return verdict, nil
	}
	return verdict, b.client.resendValue(p.Topic)
}

// valueOf is a value of the table, which may be nil, as the bridge sees it.
func (b *foreignBridge) valueOf(v *values.Value) *incoming.Value {
	c := b.client
	if v == nil {
		return nil
	}
	sum := incoming.SumOf(v.Text)
	if f := parts.ManifestIn(v.Headers); f.Count > 0 && !v.Deleted() {
		sum = incoming.Sum(f.Checksum)
	}
	withheld := values.Header(v.Headers, headerClient) == c.hash
	writer, _ := dating.WriterOf(v)
	c.outbound.mu.Lock()
	defer c.outbound.mu.Unlock()
	return &incoming.Value{
		Sum: sum, Own: withheld || writer.Client == c.writer.Client, Outgoing: !withheld && c.outbound.filters.selects(v.Topic), Expires: v.TTL > 0,
	}
}

// resendValue has the value or the deletion of a topic wait for the client.
func (c *client) resendValue(topic string) error {
	if err := acquire(c.ctx, c.session.lock); err != nil {
		return err
	}
	defer func() { <-c.session.lock }()
	o := &c.outbound
	o.pause(true) // or a later value could come first
	defer o.pause(false)
	r := &retained{filters: &o.filters}
	c.server.onLoopInline(func(time.Time) { r.values = append(r.values, c.server.presentValue(topic, shownAsValue)) })
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.addRetained(r)
}

// notePublished is for each message of the client that the mesh has taken.
func (b *foreignBridge) notePublished(p *packet.Packet, verdict incoming.Verdict) {
	c := b.client
	var other string
	b.note(func(l *incoming.Ledger) {
		if p.Retain && !bridgeState.Match(p.Topic) {
			l.Took(p.Topic, incoming.SumOf(p.Payload), verdict)
			b.urgent = b.urgent || p.QoS > 0
		}
		other = b.circle.Received(time.Now(), p.Topic, p.Payload)
	})
	if other == "" {
		return
	}
	w := node.Warning{
		Cause:  "mqtt-circle",
		Text:   fmt.Sprintf("messages circle over the bridges %.64q and %.64q, as on %.64q", c.id, c.server.clientID(other), p.Topic),
		Remedy: "give the other broker one connection to this mesh, with several addresses",
	}
	c.server.circle.Store(&circleWarning{w, time.Now()})
	c.server.log.Warn("MQTT: "+w.Text+": "+w.Remedy, "cause", w.Cause)
}

// clientID finds a client of any peer by its hash. For one that is out of sight, it returns the hash.
func (s *Server) clientID(hash string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, connections := range s.roster {
		if id, _ := url.PathUnescape(strings.TrimPrefix(connections[0].Name, sessions.Tokens)); sessions.Hash(id) == hash {
			return id
		}
	}
	return hash
}

func (s *Server) circleWarnings() []node.Warning {
	if w := s.circle.Load(); w != nil && time.Since(w.at) < circleWarnsFor {
		return []node.Warning{w.Warning}
	}
	return nil
}
