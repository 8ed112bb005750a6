package probe

import (
	"context"
	"net"
	"sync"

	"hearsay/internal/core/wire"
	"hearsay/peer/keys"
)

// calls accepts the connections of peers that dial back to the doctor, and records who dialled. It
// answers only with a CLOSE frame. If it sent HELLO, the remote peer would take the doctor for a
// real peer, and might drop a neighbor to make room for it.
type calls struct {
	listener net.Listener // nil if the doctor could not open a port
	stop     context.CancelFunc
	running  sync.WaitGroup

	mu      sync.Mutex
	callers map[wire.ID]bool // the peers that have dialled; at most maxCallers
}

// maxCallers limits both the number of recorded callers and the number of connections that are served concurrently.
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

func (c *calls) close() {
	if c.listener != nil {
		_ = c.listener.Close() // an error here does not affect the result
	}
	c.stop()
	c.running.Wait()
}
