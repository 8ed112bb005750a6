package mqtt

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
)

// slowestLine is the rate, in bytes a second, at which a large message may be on its way before silence counts as a broken line.
const slowestLine = 4 << 10

// maxPings bounds the unanswered pings whose times are kept: those of nearly three hours. A further ping is sent all the same.
const maxPings = 1024

// bridgeConnection is a bridge on one line. The goroutine of run sends, and owns the outlet. Another receives.
type bridgeConnection struct {
	bridge *Bridge
	line   *dialedConn
	far    bridging.FarEnd
	ctx    context.Context // its cause is why the connection ends
	end    context.CancelCauseFunc
	out    output

	keepAlive time.Duration
	underway  atomic.Int64   // bytes of the oldest message that awaits its answer
	pings     chan time.Time // when each unanswered PINGREQ was sent
	answers   chan answer

	*siteEgress
	departures
	ingress      siteIngress
	subscription subscribing
}

// answer is a PUBACK, SUBACK, UNSUBACK or PINGRESP.
type answer struct {
	*packet.Packet
	pingedAt time.Time // when the PINGREQ of a PINGRESP was sent
}

// readError is an error of the socket.
type readError struct{ error }

func (e readError) Unwrap() error { return e.error }

// The causes for which a bridge ends a connection, so that it may send a request again.
var (
	errNoPuback = errors.New("the far end has not acknowledged a message in time, although it answers pings")
	errNoSuback = errors.New("the far end has not answered a change of the subscriptions in time, although it answers pings")
)

// disconnectError is the far end's DISCONNECT.
type disconnectError struct {
	reason packet.Reason
	words  string
}

func (e *disconnectError) Error() string { return "the far end has ended the connection: " + e.words }

// run returns why the connection has ended.
func (c *bridgeConnection) run(ctx context.Context) error {
	b := c.bridge
	c.ctx, c.end = context.WithCancelCause(ctx)
	c.keepAlive = cmp.Or(time.Duration(c.line.connack.Properties.Number(packet.ServerKeepAlive, 0))*time.Second, bridgeKeepAlive)
	c.keepAlive = min(c.keepAlive, bridgeKeepAlive)
	c.pings = make(chan time.Time, maxPings)
	c.answers = make(chan answer, bridging.MaxWindow+maxPings)
	offered := c.line.connack.Properties
	c.far = bridging.FarEnd{
		Hearsay:        c.line.far != "",
		Retains:        offered.Number(packet.RetainAvailable, 1) == 1,
		ReceiveMaximum: int(offered.Number(packet.ReceiveMaximum, math.MaxUint16)),
	}
	c.out.conn = c.line.Conn
	c.out.counts = new(traffic)
	c.out.written.L = &c.out.mu
	c.out.stalled = func() { c.end(os.ErrDeadlineExceeded) }
	c.line.reader.From = c
	c.line.reader.Lenient = true
	c.line.reader.Skips = true
	b.report.connected(c.line.target.address)

	var wg sync.WaitGroup
	wg.Go(func() {
		<-c.ctx.Done()
		c.hangUp()
	})
	wg.Go(func() {
		for sleep(c.ctx, c.keepAlive/2) {
			c.ping()
		}
	})
	c.openIngress(&wg)
	wg.Go(func() { c.end(c.receive()) })
	c.end(c.send())
	wg.Wait()

	c.drainAnswers()
	return c.explainEnd(context.Cause(c.ctx))
}

// explainEnd reports the end of the connection to the window, and returns its cause in words.
func (c *bridgeConnection) explainEnd(err error) error {
	if _, isRead := errors.AsType[readError](err); isRead && isDeadLine(c.out.failure) {
		err = c.out.failure // a socket gives its error once, so the reader may have seen only an end
	}
	_, isRead := errors.AsType[readError](err)
	end := bridging.Ending{Closed: isRead && !isDeadLine(err), Unanswered: errors.Is(err, errNoPuback)}
	if away, ok := errors.AsType[*disconnectError](err); ok {
		end.Closed = true
		end.Reason = away.reason
	} else {
		err = errors.New(inWords(err))
	}
	if suspect := c.window.Disconnect(time.Now(), end); suspect != nil {
		c.noteFailure(suspect, err.Error())
	}
	if c.far.Hearsay && (end.Unanswered || end.Closed && bridging.Shuns(end.Reason)) {
		c.bridge.report.obstacles.set(interrupted, time.Now(), err.Error())
	}
	c.confirm()
	if !c.subscription.requests.Answered() {
		c.bridge.report.obstacles.set(unsubscribed, time.Now(), "a connection has ended before its filters were subscribed: "+err.Error())
	}
	unfinished := !c.comparison.done() || c.compared > 0
	overwritten := end.Reason == packet.TakenOver // Another peer of this site may now send outdated values.
	c.resumesComparison = unfinished && !c.far.Hearsay && !overwritten && (end.Closed || end.Unanswered)
	return fmt.Errorf("%v: %w", c.line.target.address, err)
}

// isDeadLine reports whether an error means that the far end could not be reached. No message is the cause of that.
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
	c.write(&packet.Packet{Type: packet.Pingreq})
}

func (c *bridgeConnection) write(p *packet.Packet) {
	c.out.add(p, packet.V5, math.MaxUint32)
	c.out.flush(writeSize)
}

func (c *bridgeConnection) hangUp() {
	abort := time.AfterFunc(lastPacketWithin, func() { _ = c.line.raw.Close() })
	defer abort.Stop()
	c.out.add(&packet.Packet{Type: packet.Disconnect}, packet.V5, math.MaxUint32)
	c.out.flush(0)
	_ = c.line.raw.Close() // nothing is left to be done about an error
}

// Read is for the packet.Reader. The far end answers each PINGREQ, so silence means a broken line.
func (c *bridgeConnection) Read(b []byte) (int, error) {
	for since := time.Now(); ; {
		patience := c.keepAlive*5/4 + time.Duration(c.underway.Load()/slowestLine)*time.Second
		if time.Since(since) >= patience {
			return 0, os.ErrDeadlineExceeded
		}
		_ = c.line.SetReadDeadline(since.Add(patience)) // it fails only if Read does
		if n, err := c.line.Read(b); n > 0 || !errors.Is(err, os.ErrDeadlineExceeded) {
			return n, err
		}
	}
}

// receive handles the far end's packets, and returns why there are no more.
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
		return fmt.Errorf("the far end has sent a packet of type %d, which has no place here", p.Type)
	}
	return nil
}
