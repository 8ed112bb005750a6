package mqtt

import (
	"bytes"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/peer/mqtt/internal/transport"
)

// shrinkUploads gives the uploads of p room for eight packets of the returned size, of which four
// are read at a time. The default limit would make the tests slow.
func (p *peer) shrinkUploads() (size int) {
	const limit = 4 << 20
	p.server.uploads.mu.Lock()
	defer p.server.uploads.mu.Unlock()
	p.server.uploads.queue.Limit = limit
	return limit/8 - 1000
}

func (m *uploadMemory) held() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.queue.Held()
}

func encoded(p *packet.Packet) []byte { return packet.Append(nil, p, packet.V5) }

// trickle sends a burst, and then 2 kB each second. It ends at the first error.
func trickle(conn net.Conn, data []byte, burst int) {
	for step := burst; len(data) > 0; step = 400 {
		n, err := conn.Write(data[:min(step, len(data))])
		if err != nil {
			return
		}
		data = data[n:]
		time.Sleep(time.Second / 5)
	}
}

func TestSlowUploadsDelayNeitherFastOnesNorAWillAndAllArrive(t *testing.T) {
	withLAN(t, 1, func(l *lan) {
		p := l.peers[0]
		picture := noise(p.shrinkUploads())
		hub := p.connect("hub")
		hub.subscribe(1, "door/#")
		var cameras []*device
		for i := range 12 {
			d := p.connect(fmt.Sprint("camera-", i))
			cameras = append(cameras, d)
			go trickle(d.conn, encoded(eventPacket("cameras", picture)), 40_000)
		}
		for _, pause := range []time.Duration{2 * time.Second, 3 * time.Minute, 2 * time.Minute} {
			time.Sleep(pause)
			began := time.Now()
			bell := p.connect("bell", withWill("door/state"))
			bell.say("door/picture", picture)
			if waited := time.Since(began); waited > time.Second {
				l.t.Errorf("the fast upload has taken %v", waited)
			}
			hub.want(picture)
			bell.publish(packet.Packet{Topic: "door/picture", Payload: []byte(picture[:70_000])})
			bell.drop()
			hub.want(picture[:70_000], "offline")
		}
		time.Sleep(10 * time.Minute)
		for _, d := range cameras {
			d.answer(packet.Puback)
		}
		if held := p.server.uploads.held(); held != 0 {
			l.t.Errorf("%d bytes are still held", held)
		}
	})
}

func TestStalledUploadsGiveWayAtTheLimit(t *testing.T) {
	withLAN(t, 1, func(l *lan) {
		p := l.peers[0]
		picture := noise(p.shrinkUploads())
		data := encoded(eventPacket("cameras", picture))
		var stalled []*device
		for i := range 9 {
			d := p.connect(fmt.Sprint("stalled-", i))
			stalled = append(stalled, d)
			_, _ = d.conn.Write(data[:len(data)-1])
			time.Sleep(3 * time.Second)
		}
		began := time.Now()
		fast := p.connect("fast")
		fast.say("cameras", picture, picture)
		if waited := time.Since(began); waited > time.Second {
			l.t.Errorf("the fast uploads have taken %v", waited)
		}
		stalled[0].wantEnd(packet.QuotaExceeded)
		_, _ = stalled[1].conn.Write(data[len(data)-1:])
		stalled[1].answer(packet.Puback)
		stalled[2].wantEnd(packet.KeepAliveTimeout)
		time.Sleep(2 * transport.StallFor)
		fast.say("t", "a client without a keep-alive may be silent again")
	})
}

func TestAClientThatWaitsForMemoryIsWatched(t *testing.T) {
	for name, closes := range map[string]bool{"it closes": true, "it falls silent": false} {
		t.Run(name, func(t *testing.T) {
			withLAN(t, 1, func(l *lan) {
				p := l.peers[0]
				data := encoded(eventPacket("cameras", noise(p.shrinkUploads())))
				hub := p.connect("hub")
				hub.subscribe(1, "state")
				for i := range 4 {
					go trickle(p.connect(fmt.Sprint("camera-", i)).conn, data, 400)
				}
				time.Sleep(5 * time.Second)
				d := p.connect("last", keepAlive(10), withWill("state"))
				go trickle(d.conn, data[:70_000], 400) // That is a little more than the client's own memory.
				time.Sleep(35 * time.Second)
				if closes {
					d.drop()
				}
				time.Sleep(25 * time.Second)
				hub.want("offline")
			})
		})
	}
}

func TestSlowLargeConnectsKeepNoOtherOut(t *testing.T) {
	withLAN(t, 1, func(l *lan) {
		p := l.peers[0]
		token := as("user", strings.Repeat("t", 60_000))
		data := encoded(connectPacket("slow", token))
		for range 2 * maxConnectMemory / len(data) {
			go func(conn net.Conn) { _, _ = conn.Write(data[:len(data)-1]) }(p.socket())
		}
		time.Sleep(4 * time.Second)
		if held := p.server.connects.held(); held == 0 || held > maxConnectMemory {
			l.t.Errorf("%d bytes are held", held)
		}
		began := time.Now()
		p.connect("fast", token)
		if waited := time.Since(began); waited > time.Second {
			l.t.Errorf("CONNECT has taken %v", waited)
		}
	})
}

func TestPacketsAroundALargeOneArriveIntact(t *testing.T) {
	withLAN(t, 1, func(l *lan) {
		hub := l.peers[0].connect("hub")
		hub.subscribe(1, "t")
		var texts []string
		var stream bytes.Buffer
		for _, size := range []int{1, largePacket - 10, largePacket - 9, 2, largePacket * 3 / 2, 300_000, 200_000, 3} {
			texts = append(texts, noise(size))
			stream.Write(encoded(eventPacket("t", noise(size))))
		}
		_, _ = stream.WriteTo(l.peers[0].connect("pub").conn)
		hub.want(texts...)
	})
}
