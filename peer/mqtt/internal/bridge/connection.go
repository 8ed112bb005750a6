package bridge

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"hearsay/internal/core/mqtt/bridging"
	"hearsay/internal/core/mqtt/packet"
	"hearsay/peer/mqtt/internal/gate"
	"hearsay/peer/mqtt/internal/transport"
	"hearsay/peer/mqtt/internal/wait"
)

// slowestLine is the lowest upload rate that the bridge allows for, in bytes per second. While a large message is in flight, the read
// timeout grows by the time that the message needs at this rate.
const slowestLine = 4 << 10

// maxPings limits the unanswered PINGREQs whose send times are stored. That is enough for nearly three hours. Beyond the limit,
// PINGREQ is still sent.
const maxPings = 1024

// bridgeConnection is one network connection of a Bridge.
// The goroutine that calls run sends messages, and is the only one that accesses the embedded siteEgress.
// A second goroutine receives packets.
type bridgeConnection struct {
	bridge *Bridge
	line   *dialedConn
	far    bridging.FarEnd
	ctx    context.Context // The context's cause says why the connection ends.
	end    context.CancelCauseFunc
	out    transport.Output

	keepAlive time.Duration
	underway  atomic.Int64   // the payload size of the oldest unacknowledged message
	pings     chan time.Time // when each unanswered PINGREQ was sent
	answers   chan answer

	*siteEgress
	departures
	ingress      gate.Ingress
	subscription subscribing
}

// answer is a PUBACK, SUBACK, UNSUBACK or PINGRESP.
type answer struct {
	*packet.Packet
	pingedAt time.Time // for a PINGRESP, when its PINGREQ was sent
}

// readError wraps an error from reading the socket.
type readError struct{ error }

func (e readError) Unwrap() error { return e.error }

// The bridge closes its connection with one of these errors when a packet is not acknowledged in time.
// It must reconnect to retransmit the packet, because MQTT 5 forbids retransmitting on the same connection.
var (
	errNoPuback = errors.New("the far end has not acknowledged a message in time, although it answers pings")
	errNoSuback = errors.New("the far end has not answered a change of the subscriptions in time, although it answers pings")
)

// disconnectError reports that the far end has sent DISCONNECT.
type disconnectError struct {
	reason packet.Reason
	words  string
}

func (e *disconnectError) Error() string { return "the far end has ended the connection: " + e.words }

// run serves the connection until it ends, and returns the reason.
func (c *bridgeConnection) run(ctx context.Context) error {
	b := c.bridge
	c.ctx, c.end = context.WithCancelCause(ctx)
	c.keepAlive = cmp.Or(time.Duration(c.line.connack.Properties.Number(packet.ServerKeepAlive, 0))*time.Second, bridgeKeepAlive)
	c.keepAlive = min(c.keepAlive, bridgeKeepAlive)
	c.pings = make(chan time.Time, maxPings)
	c.answers = make(chan answer, bridging.MaxWindow+maxPings)
	offered := c.line.connack.Properties
	c.maxPacket = offered.Number(packet.MaximumPacketSize, math.MaxUint32)
	c.far = bridging.FarEnd{
		Hearsay:        c.line.Far != "",
		Retains:        offered.Number(packet.RetainAvailable, 1) == 1,
		ReceiveMaximum: int(offered.Number(packet.ReceiveMaximum, math.MaxUint16)),
	}
	c.out.Open(c.line.Conn, c.line.raw, new(transport.Traffic), func() { c.end(os.ErrDeadlineExceeded) })
	c.line.Clock.AddNotice(&c.out) // The far end needs this reading before the first message.
	c.line.reader.From = c
	c.line.reader.Lenient = true
	c.line.reader.Skips = true
	b.report.connected(c.line.target.Address)
	c.recordFarEnd()

	var wg sync.WaitGroup
	wg.Go(func() {
		<-c.ctx.Done()
		c.hangUp()
	})
	wg.Go(func() {
		for wait.Sleep(c.ctx, c.keepAlive/2) {
			c.ping()
		}
	})
	c.openIngress(&wg)
	wg.Go(func() { c.end(c.receive()) })
	c.end(c.send())
	wg.Wait()

	c.endedAt = time.Now()
	c.drainAnswers()
	return c.explainEnd(context.Cause(c.ctx))
}

// explainEnd reports the end of the connection to the send window, and returns the cause as an error for users.
func (c *bridgeConnection) explainEnd(err error) error {
	if _, isRead := errors.AsType[readError](err); isRead && isDeadLine(c.out.Failure) {
		err = c.out.Failure // Prefer the writer's error. A socket returns an error only once, so the reader may have seen only EOF.
	}
	_, isRead := errors.AsType[readError](err)
	end := bridging.Ending{Closed: isRead && !isDeadLine(err), Unanswered: errors.Is(err, errNoPuback)}
	var why string
	if away, ok := errors.AsType[*disconnectError](err); ok {
		end.Closed = true
		end.Reason = away.reason
		why = away.words
	} else {
		why = inWords(err)
		err = errors.New(why)
	}
	requests := c.subscription.requests
	forMessages := end
	if requests.Disconnect(time.Now(), end, c.window.Busy(), why) {
		forMessages = bridging.Ending{}
	}
	if suspect := c.window.Disconnect(time.Now(), forMessages); suspect != nil {
		c.noteFailure(suspect, err.Error())
	}
	if c.far.Hearsay && (end.Unanswered || end.Closed && bridging.Shuns(end.Reason)) {
		c.bridge.report.obstacles.set(interrupted, time.Now(), err.Error())
	}
	c.confirm()
	if filters := requests.Unanswered(); filters != "" {
		c.bridge.report.obstacles.set(unsubscribed, time.Now(), fmt.Sprintf("a connection has ended before the bridge could subscribe to %s: %v", filters, err))
	}
	c.reportSubscriptions()
	unfinished := !c.comparison.Done() || c.compared > 0
	// Another peer of this site has connected in our place, and may overwrite what we sent.
	// So the next connection must resend all retained messages from the start.
	overwritten := end.Reason == packet.TakenOver
	c.resumesComparison = unfinished && !c.far.Hearsay && !overwritten && (end.Closed || end.Unanswered)
	return fmt.Errorf("%v: %w", c.line.target.Address, err)
}

// isDeadLine reports whether err is a network failure, such as a timeout or an unreachable host.
// Such an error is never blamed on the message that was being sent.
func isDeadLine(err error) bool {
	for _, dead := range []error{os.ErrDeadlineExceeded, syscall.ETIMEDOUT, syscall.EHOSTUNREACH, syscall.ENETUNREACH} {
		if errors.Is(err, dead) {
			return true
		}
	}
	return false
}

func (c *bridgeConnection) ping() {
	select {
	case c.pings <- time.Now():
	default:
	}
	c.line.Clock.OnPing(&c.out)
	c.write(&packet.Packet{Type: packet.Pingreq})
}

func (c *bridgeConnection) write(p *packet.Packet) {
	c.out.Add(p, packet.V5, math.MaxUint32)
	c.out.Flush(transport.WriteSize)
}

func (c *bridgeConnection) hangUp() {
	abort := time.AfterFunc(transport.LastPacketWithin, func() { _ = c.line.raw.Close() })
	defer abort.Stop()
	c.out.Add(&packet.Packet{Type: packet.Disconnect}, packet.V5, math.MaxUint32)
	c.out.Flush(0)
	_ = c.line.raw.Close() // The connection is over, so an error does not matter.
}

// Read implements io.Reader for the packet.Reader. The far end answers each PINGREQ, so a long silence means that the connection is
// broken, and Read then times out.
func (c *bridgeConnection) Read(b []byte) (int, error) {
	for since := time.Now(); ; {
		patience := c.keepAlive*5/4 + time.Duration(c.underway.Load()/slowestLine)*time.Second
		if time.Since(since) >= patience {
			return 0, os.ErrDeadlineExceeded
		}
		_ = c.line.SetReadDeadline(since.Add(patience)) // If this fails, Read fails too.
		if n, err := c.line.Read(b); n > 0 || !errors.Is(err, os.ErrDeadlineExceeded) {
			return n, err
		}
	}
}

// receive handles the far end's packets until the connection ends, and returns the reason.
func (c *bridgeConnection) receive() (err error) {
	for err == nil && c.ctx.Err() == nil {
		p := new(packet.Packet)
		err = c.line.reader.Read(p)
		if _, unreadable := errors.AsType[*packet.Error](err); unreadable {
			return c.blockedBy(err)
		}
		if err != nil {
			return readError{err}
		}
		err = c.handle(p)
	}
	return err
}

func (c *bridgeConnection) handle(p *packet.Packet) error {
	switch p.Type {
	case packet.Publish:
		return c.onPublish(p)
	case packet.Puback, packet.Suback, packet.Unsuback, packet.Pingresp:
		a := answer{Packet: p}
		if p.Type == packet.Pingresp && len(c.pings) > 0 {
			a.pingedAt = <-c.pings
		}
		select {
		case c.answers <- a:
		case <-c.ctx.Done():
		}
	case packet.Disconnect:
		return &disconnectError{p.Reason, bridging.Explain(p.Type, p.Reason, p.Properties)}
	default:
		return fmt.Errorf("the far end has sent a packet of type %d, which is not expected here", p.Type)
	}
	return nil
}
