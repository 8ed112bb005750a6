package laptop

import (
	"io"
	"net"
	"os"
	"strings"
	"sync"
	"time"
)

// census tells running, paused and ended processes apart, alike on all systems. A process holds a TCP connection for as long as
// it exists, and sends datagrams for as long as it runs.
type census struct {
	addrs string // for beat

	mu       sync.Mutex
	existing int
	lastBeat map[string]time.Time // by sender
}

// beat reports to a census. The process ends with that.
func beat(addrs string) {
	tcp, udp, _ := strings.Cut(addrs, " ")
	held, err := net.Dial("tcp", tcp)
	check(err)
	go func() {
		_, _ = io.Copy(io.Discard, held) // any end counts
		os.Exit(1)
	}()
	beats, err := net.Dial("udp", udp)
	for ; err == nil; time.Sleep(50 * time.Millisecond) {
		_, err = beats.Write([]byte{0})
	}
	check(err)
}

func (l *laptop) startCensus() *census {
	tcp, err := net.Listen("tcp", "127.0.0.1:0")
	noError(l.T, err)
	udp, err := net.ListenPacket("udp", "127.0.0.1:0")
	noError(l.T, err)
	l.Cleanup(func() {
		noError(l.T, tcp.Close())
		noError(l.T, udp.Close())
	})
	c := &census{addrs: tcp.Addr().String() + " " + udp.LocalAddr().String(), lastBeat: map[string]time.Time{}}
	go c.accept(tcp)
	go c.hear(udp)
	return c
}

func (c *census) accept(tcp net.Listener) {
	for {
		held, err := tcp.Accept()
		if err != nil {
			return
		}
		c.count(+1)
		go func() {
			_, _ = io.Copy(io.Discard, held) // any end counts
			_ = held.Close()
			c.count(-1)
		}()
	}
}

func (c *census) count(change int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.existing += change
}

func (c *census) hear(udp net.PacketConn) {
	for {
		_, sender, err := udp.ReadFrom(make([]byte, 1))
		if err != nil {
			return
		}
		c.mu.Lock()
		c.lastBeat[sender.String()] = time.Now()
		c.mu.Unlock()
	}
}

// are returns a condition: so many processes run, and so many more are paused.
func (c *census) are(running, paused int) func() bool {
	return func() bool {
		c.mu.Lock()
		defer c.mu.Unlock()
		beating := 0
		for _, last := range c.lastBeat {
			if time.Since(last) < time.Second {
				beating++
			}
		}
		return beating == running && c.existing == running+paused
	}
}
