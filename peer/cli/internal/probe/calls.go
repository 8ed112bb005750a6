package probe

import (
	"context"
	"net"
	"sync"
	"time"

	"hearsay/peer/keys"
	"hearsay/peer/wire"
)

// calls notes who dials the doctor. It answers with CLOSE alone: after a HELLO, a peer would take the doctor for one that serves,
// and make room for it.
type calls struct {
	listener net.Listener // nil if there is none
	stop     context.CancelFunc
	running  sync.WaitGroup

	mu      sync.Mutex
	callers map[wire.ID]bool // up to maxCallers
}

// maxCallers bounds the callers that are noted, and those that are served at one time.
const maxCallers = 16 * maxPeers

func answerCalls(listener net.Listener, ring *keys.Ring) *calls {
	ctx, stop := context.WithCancel(context.Background())
	c := &calls{listener: listener, stop: stop, callers: map[wire.ID]bool{}}
	if listener == nil {
		return c
	}
	places := make(chan struct{}, maxCallers)
	c.running.Go(func() {
		for {
			places <- struct{}{}
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			c.running.Go(func() {
				c.answer(ctx, ring.Server(conn))
				<-places
			})
		}
	})
	return c
}

func (c *calls) answer(ctx context.Context, conn net.Conn) {
	t := newTalk(ctx, conn, handshakeFor)
	defer t.close()
	hello, _ := t.readHello()
	if hello == nil {
		return
	}
	c.mu.Lock()
	if len(c.callers) < maxCallers {
		c.callers[hello.ID] = true
	}
	c.mu.Unlock()
	t.write(wire.AppendClose(nil, wire.Close{Reason: wire.ReasonProbed}))
}

func (c *calls) has(id wire.ID) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.callers[id]
}

// wait reports whether a peer has dialled the doctor, or does so in time.
func (c *calls) wait(ctx context.Context, id wire.ID, within time.Duration) bool {
	for end := time.Now().Add(within); !c.has(id) && time.Now().Before(end) && ctx.Err() == nil; {
		time.Sleep(10 * time.Millisecond)
	}
	return c.has(id)
}

func (c *calls) close() {
	if c.listener != nil {
		_ = c.listener.Close() // nothing depends on it
	}
	c.stop()
	c.running.Wait()
}
