package loopback

import (
	"net"
	"sync"
)

const (
	treeFanout = 4
	treeBuffer = 128 << 10
)

// relay is a node of the bare tree. The goroutine that reads a connection writes the same bytes to the others, and counts them.
type relay struct {
	listener net.Listener
	heard    *counter
	pending  []byte // published, and not yet written

	mu    sync.Mutex
	links []*relayLink
}

type relayLink struct {
	mu   sync.Mutex
	conn net.Conn
}

func startRelay(upstream []string, heard *counter) member {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(err)
	r := &relay{listener: listener, heard: heard}
	go func() {
		for {
			conn, err := listener.Accept()
			must(err)
			r.add(conn)
		}
	}()
	for _, addr := range upstream {
		conn, err := net.Dial("tcp", addr)
		must(err)
		r.add(conn)
	}
	return r
}

func (r *relay) add(conn net.Conn) {
	link := &relayLink{conn: conn}
	r.mu.Lock()
	r.links = append(r.links, link)
	r.mu.Unlock()
	go r.read(link)
}

func (r *relay) read(link *relayLink) {
	buf := make([]byte, treeBuffer)
	for have := 0; ; {
		n, err := link.conn.Read(buf[have:])
		if err != nil {
			return
		}
		have += n
		size := r.heard.size()
		whole := have - have%size
		r.write(buf[:whole], link)
		r.heard.add(whole/size, func(i int) []byte { return buf[i*size:] })
		have = copy(buf, buf[whole:have])
	}
}

func (c *counter) size() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.order.Size
}

func (r *relay) write(b []byte, from *relayLink) {
	r.mu.Lock()
	links := r.links
	r.mu.Unlock()
	for _, link := range links {
		if link == from || len(b) == 0 {
			continue
		}
		link.mu.Lock()
		_, err := link.conn.Write(b)
		link.mu.Unlock()
		must(err)
	}
}

func (r *relay) addr() string { return r.listener.Addr().String() }

func (r *relay) publish(message []byte) {
	if len(r.pending)+len(message) > treeBuffer {
		r.flush()
	}
	r.pending = append(r.pending, message...)
}

func (r *relay) flush() {
	r.write(r.pending, nil)
	r.pending = r.pending[:0]
}
