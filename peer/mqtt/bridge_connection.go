package mqtt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"hearsay/peer/mqtt/internal/bridging"
	"hearsay/peer/mqtt/internal/packet"
)

// slowestLine is the rate, in bytes a second, at which a large message may be on its way before silence counts as a broken line.
const slowestLine = 4 << 10

// connection is a bridge on one line. The goroutine of run sends, and owns the outlet. Another receives.
type connection struct {
	bridge *Bridge
	line   *dialed
	ctx    context.Context // its cause is why the connection ends
	end    context.CancelCauseFunc
	out    output

	keepAlive time.Duration
	underway  atomic.Int64        // bytes of the oldest message that awaits its answer
	answers   chan *packet.Packet // each PUBACK

	*outlet
	departures
	inlet        inlet
	subscription subscribing
}

// sentAway is the far end's DISCONNECT.
type sentAway struct {
	reason packet.Reason
	words  string
}

func (e *sentAway) Error() string { return "the far end has ended the connection: " + e.words }

// run returns why the connection has ended.
func (c *connection) run(ctx context.Context) error {
	b := c.bridge
	c.ctx, c.end = context.WithCancelCause(ctx)
	c.keepAlive = cmp.Or(time.Duration(c.line.connack.Properties.Number(packet.ServerKeepAlive, 0))*time.Second, bridgeKeepAlive)
	c.keepAlive = min(c.keepAlive, bridgeKeepAlive)
	c.answers = make(chan *packet.Packet, bridging.MaxWindow)
	c.out.conn = c.line.Conn
	c.out.counts = new(traffic)
	c.out.written.L = &c.out.mu
	c.out.stalled = func() { c.end(os.ErrDeadlineExceeded) }
	c.line.reader.From = c
	b.report.connected(c.line.target.address)

	var wg sync.WaitGroup
	wg.Go(func() {
		<-c.ctx.Done()
		c.hangUp()
	})
	wg.Go(func() {
		for sleep(c.ctx, c.keepAlive/2) {
			c.write(&packet.Packet{Type: packet.Pingreq})
		}
	})
	c.openInlet(&wg)
	wg.Go(func() { c.end(c.receive()) })
	c.end(c.send())
	wg.Wait()

	err := context.Cause(c.ctx)
	if refusal := c.takeAnswers(); refusal != nil {
		return refusal
	}
	if away, ok := errors.AsType[*sentAway](err); ok {
		if l := c.window.HungUp(away.reason); l != nil {
			b.report.refuse("the far end", l.Topic, away.words)
			c.confirm()
		}
		return fmt.Errorf("%v: %w", c.line.target.address, err)
	}
	for _, dead := range []error{syscall.ETIMEDOUT, syscall.EHOSTUNREACH, syscall.ENETUNREACH} {
		if errors.Is(c.out.failure, dead) { // a socket gives its error once, so the reader may have seen only an end
			err = c.out.failure
		}
	}
	if closed := errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET); closed && c.line.far == "" { // a peer gives its reason
		if l := c.window.Closed(); l != nil {
			b.report.refuse("the far end", l.Topic, "it closes the connection each time that it gets this message, and gives no reason")
			c.confirm()
		}
	}
	return fmt.Errorf("%v: %s", c.line.target.address, inWords(err))
}

func (c *connection) write(p *packet.Packet) {
	c.out.add(p, packet.V5, math.MaxUint32)
	c.out.flush(writeSize)
}

func (c *connection) hangUp() {
	abort := time.AfterFunc(partWithin, func() { _ = c.line.raw.Close() })
	defer abort.Stop()
	c.out.add(&packet.Packet{Type: packet.Disconnect}, packet.V5, math.MaxUint32)
	c.out.flush(0)
	_ = c.line.raw.Close() // nothing is left to be done about an error
}

// Read is for the packet.Reader. The far end answers each PINGREQ, so silence means a broken line.
func (c *connection) Read(b []byte) (int, error) {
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
func (c *connection) receive() (err error) {
	for err == nil && c.ctx.Err() == nil {
		p := new(packet.Packet)
		if err = c.line.reader.Read(p); err == nil {
			err = c.handle(p)
		}
	}
	return err
}

func (c *connection) handle(p *packet.Packet) error {
	switch p.Type {
	case packet.Publish:
		return c.onPublish(p)
	case packet.Puback:
		select {
		case c.answers <- p:
		case <-c.ctx.Done():
		}
	case packet.Suback:
		return c.onSuback(p)
	case packet.Pingresp, packet.Unsuback:
	case packet.Disconnect:
		return &sentAway{p.Reason, bridging.Explain(p.Type, p.Reason, p.Properties)}
	default:
		return fmt.Errorf("the far end has sent a packet of type %d, which has no place here", p.Type)
	}
	return nil
}
