package mqtt

import (
	"context"
	"errors"
	"io"
	"math"
	"sync/atomic"
	"time"

	"hearsay/internal/core/mqtt/dating"
	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/core/mqtt/roster"
	"hearsay/internal/core/mqtt/sessions"
	"hearsay/peer/internal/format/access"
	"hearsay/peer/node"
)

const (
	// lastPacketWithin is how long a client has to take the server's last packet.
	lastPacketWithin = time.Second
	// finishWithin is how long the last record of a session, and a will, may each wait for the node.
	finishWithin = 5 * time.Second
	// maxReasonText bounds the text with a reason code, since small devices have small buffers.
	maxReasonText = 200
)

// errBroken is for a connection that ended without DISCONNECT.
var errBroken = errors.New("the connection has ended")

// client is one connection. One goroutine reads from it, and another delivers messages to it.
type client struct {
	server *Server
	socket socket
	began  time.Time
	ctx    context.Context // its cause is why the connection ends
	end    context.CancelCauseFunc
	out    output

	// CONNECT sets these, before another goroutine knows of the client.
	id            string
	hash          string // of the ID
	user          string // empty unless a password has proven it
	password      string // the user's entry in the password file
	version       packet.Version
	keepAlive     time.Duration // how long it may be silent; 0 is for ever
	maxPacket     uint32        // that it takes
	noProblemInfo bool          // it wants no text with the reason in an acknowledgement

	connection roster.Connection
	opened     time.Time     // when it got its number, by the node's clock
	writer     dating.Writer // of its last retained message

	accepted atomic.Bool                  // it has got a CONNACK without an error
	rules    atomic.Pointer[access.Rules] // nil without an ACL
	release  context.CancelFunc           // of its token; nil if it has none
	done     chan struct{}                // closed when the next connection of the client may begin

	warnedOfResponseTopic bool // Only the reader goroutine accesses this field.

	feed *node.Feed
	view *view // of the node's loop

	// Each of these parts has its own state and methods.
	input         input
	acks          acknowledger
	outbound      outbound
	session       session
	will          will
	shares        shares
	foreignBridge foreignBridge

	filterCount         atomic.Int64
	sharedCount         atomic.Int64 // shared subscriptions among those
	noLocal             atomic.Int64 // subscriptions with that option
	received, delivered atomic.Uint64
}

// serve runs a connection to its end.
func (s *Server) serve(k socket) {
	c := &client{server: s, socket: k, began: time.Now(), version: packet.V311, maxPacket: math.MaxUint32, done: make(chan struct{})}
	c.ctx, c.end = context.WithCancelCause(s.ctx)
	c.out.conn = k.Conn
	c.out.counts = &s.counts.out
	c.out.quick.Attach(k.Conn)
	c.out.written.L = &c.out.mu
	c.out.stalled = func() {
		c.end(refuse(causeStalled, 0, "the client has not read its messages for %v", stallFor))
	}
	c.input.init(c)
	c.acks.init(c)
	c.outbound.init(c.ctx)
	c.session.init(c)
	c.will.init(c)
	c.shares.init(c)
	c.foreignBridge.client = c

	hungUp := make(chan struct{})
	context.AfterFunc(c.ctx, func() {
		c.hangUp()
		close(hungUp)
	})
	err := c.connect()
	if err == nil {
		c.startBacklogs()
		c.shares.update()
		s.wg.Go(c.deliver)
		err = c.receive()
	}
	c.input.ended.Store(true)
	c.end(err)
	if r, ok := errors.AsType[*refusal](context.Cause(c.ctx)); ok {
		c.refused(r)
	}
	c.finish()
	<-hungUp
	s.pendingLogins.remove(k.raw)
}

// hangUp tells the client why its connection ends, and closes that.
func (c *client) hangUp() {
	c.outbound.wake()
	r, refused := errors.AsType[*refusal](context.Cause(c.ctx))
	if r == errStopping {
		c.will.publish() // first, or it could follow what the client says at its next peer
	}
	abort := time.AfterFunc(lastPacketWithin, func() { _ = c.socket.raw.Close() })
	defer abort.Stop()
	if refused && r.reason.Failed() && c.accepted.Load() && c.version == packet.V5 {
		c.answer(&packet.Packet{Type: packet.Disconnect}, r)
	}
	c.out.flush(0)
	// To close a socket with unread bytes resets the connection, and the client may then not get the reason.
	if half, ok := c.socket.Conn.(interface{ CloseWrite() error }); ok && refused && c.input.ended.Load() && half.CloseWrite() == nil {
		_, _ = io.Copy(io.Discard, c.socket.Conn) // it ends at the latest with abort
	}
	_ = c.socket.Close() // nothing is left to be done about an error
	_ = c.socket.raw.Close()
}

// finish leaves the session and the will to the mesh.
func (c *client) finish() {
	if c.accepted.Load() {
		c.session.close()
	}
	if c.accepted.Load() && c.foreignBridge.detected {
		c.foreignBridge.closeLedger()
	}
	if c.feed != nil {
		c.feed.Close()
	}
	c.session.lock <- struct{}{}
	c.dropBacklogs(func(*backlog) bool { return true })
	c.takeFilters(new(sessions.Record))
	<-c.session.lock
	c.will.awaitDelay()
	c.will.publish()
	if c.release != nil {
		c.release()
	}
	c.server.remove(c)
	c.will.supersede(nil)
	close(c.done)
}

// dismiss ends the connection without a will.
func (c *client) dismiss(why *refusal) {
	c.will.supersede(nil)
	c.end(why)
}

// yield ends the connection for a later one at this peer, which waits for the will. A delayed one is cancelled, unless the
// session ends (section 3.1.4).
func (c *client) yield(cleanStart bool) {
	if c.will.delay() == 0 || cleanStart {
		c.will.supersede(errTakenOver)
	}
	c.dismiss(errTakenOver)
	<-c.done
}

// answer gathers a packet that is no message. It carries the reason of a refusal, if there is one, and its text if that fits.
func (c *client) answer(p *packet.Packet, r *refusal) {
	if r != nil {
		p.Reason = r.reason
	}
	mayExplain := !c.noProblemInfo || p.Type == packet.Connack || p.Type == packet.Disconnect
	if r != nil && mayExplain {
		explained := *p
		explained.Properties = r.properties()
		if fits, _ := c.out.add(&explained, c.version, c.maxPacket); fits {
			return
		}
	}
	c.out.add(p, c.version, c.maxPacket)
}

// may reports whether the ACL grants the client a right to a topic.
func (c *client) may(right access.Right, topic string) bool {
	rules := c.rules.Load()
	return rules == nil || rules.Allow(right, topic)
}

// applyAccess has the present files apply to the client.
func (c *client) applyAccess() {
	files := c.server.files
	for acl := (*access.ACL)(nil); acl != files.acl.Load(); { // again, if the file was read meanwhile
		acl = files.acl.Load()
		rules := acl.For(c.user, c.id)
		if before := c.rules.Swap(&rules); c.connection.Site != "" && before != nil && !before.Equal(rules) {
			c.end(errNewRules)
		}
		c.will.unsaved.CompareAndSwap(false, c.accepted.Load())
	}
	if c.user != "" && files.passwords.Load().Hash(c.user) != c.password {
		c.end(refuse(causePassword, packet.NotAuthorized, "the user %.64q was removed, or has a new password", c.user))
	}
}
