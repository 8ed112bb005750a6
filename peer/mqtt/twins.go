package mqtt

import (
	"context"
	"errors"
	"io"
	"sync"
	"time"

	"hearsay/peer/mqtt/internal/refusal"
	"hearsay/peer/mqtt/internal/wait"
)

// A takeover normally means that a client has crashed, and has returned before its old connection timed out. But two healthy
// clients with one client ID, called twins here, also take over from each other, and no job is to blame for that.
//
// The difference is that a displaced twin is alive. So the server closes only its own half of a displaced worker's connection,
// and watches for a reaction. A half-open connection stays silent, or is reset. If a reaction is followed by a new connection
// with that ID, and that connection is displaced in turn, the clients are twins. That is the third takeover in a row.

const (
	// twinJobWithin is how long a twin may be busy with a job before it reacts, returns or displaces the other again.
	twinJobWithin = 5 * time.Minute
	// twinReturnsWithin is how soon a client must return if its only reaction was to close the connection. A proxy does that for a
	// dead machine too. Client libraries reconnect after about a second, which is faster than a machine restarts.
	twinReturnsWithin = 10 * time.Second
	// maxDisplaced limits the client IDs whose displaced connections are watched. Beyond it, a takeover always counts as a crash,
	// and the counter of the cause "quota" is incremented.
	maxDisplaced = maxClients
)

// displaced tracks the last displaced connection of each worker. The zero value is ready.
type displaced struct {
	mu   sync.Mutex
	byID map[string]*displacement
}

type displacement struct {
	forget context.CancelFunc
	alive  bool // The client has reacted. displaced.mu guards this field.
}

// add replaces the displacement of a client ID. It reports false if the table is full.
func (d *displaced) add(id string, latest *displacement) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if earlier := d.byID[id]; earlier != nil {
		earlier.forget()
	} else if len(d.byID) >= maxDisplaced {
		return false
	}
	if d.byID == nil {
		d.byID = map[string]*displacement{}
	}
	d.byID[id] = latest
	return true
}

func (d *displaced) remove(id string, ended *displacement) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.byID[id] == ended {
		delete(d.byID, id)
	}
}

func (d *displaced) noteAlive(x *displacement) {
	d.mu.Lock()
	defer d.mu.Unlock()
	x.alive = true
}

// takeReturn reports whether a new connection follows a displaced one whose client was alive. One reaction explains only one return.
func (d *displaced) takeReturn(id string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	x := d.byID[id]
	if x == nil || !x.alive {
		return false
	}
	x.forget()
	delete(d.byID, id)
	return true
}

// isDisplacedWorker reports whether a takeover has ended a connection that had a shared subscription.
func (c *client) isDisplacedWorker() bool {
	return c.shares.hasJoined.Load() && errors.Is(context.Cause(c.ctx), refusal.ErrTakenOver)
}

// isDisplacedByTwin reports whether the connection has ended because two live workers keep taking over from each other.
func (c *client) isDisplacedByTwin() bool {
	return c.isDisplacedWorker() && c.hasReturned && time.Since(c.began) < twinJobWithin
}

// warnOfTwin logs and counts that two workers share the client ID.
func (c *client) warnOfTwin() {
	c.refused(refusal.New(refusal.CauseSharedID, 0,
		"two running clients have the client ID %.64q and keep disconnecting each other, so their jobs are repeated: give each its own ID", c.id))
}

// watchDisplaced waits for the client's reaction to the half-closed connection, and closes it. If there was a reaction, it then
// keeps that fact for as long as the client may take to return.
func (c *client) watchDisplaced() {
	s := c.server
	ctx, forget := context.WithCancel(s.ctx)
	defer forget()
	closeSocket := func() { _ = c.socket.raw.Close() } // The connection is over, so an error does not matter.
	context.AfterFunc(ctx, closeSocket)
	x := &displacement{forget: forget}
	if !s.displaced.add(c.id, x) {
		c.refused(refusal.New(refusal.CauseQuota, 0, "%d workers were taken over within %v, so a shared client ID may go unnoticed", maxDisplaced, twinJobWithin))
		return
	}
	defer s.displaced.remove(c.id, x)

	_ = c.socket.SetReadDeadline(time.Now().Add(twinJobWithin)) // If this fails, Read fails too.
	n, err := c.socket.Read(make([]byte, 1))
	if n == 0 && !errors.Is(err, io.EOF) {
		return
	}
	s.displaced.noteAlive(x)
	closeSocket()
	returnsWithin := twinReturnsWithin
	if n > 0 { // The client may work through more jobs that it has received before it notices the end.
		returnsWithin = twinJobWithin
	}
	wait.Sleep(ctx, returnsWithin)
}
