package crowd

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"hearsay/internal/core/mqtt/packet"
)

// These are the places from which a client connects.
const (
	staying   = "127.0.0.1"
	vanishing = "127.0.0.2"
	onSocket  = "socket"
)

// patience is how long a client waits for all that it expects.
const patience = 8 * time.Minute

const batchLines = 4096

var (
	// fullBatch is the largest body of a batch.
	fullBatch = bytes.Repeat([]byte(strings.Repeat(".", 255)+"\n"), batchLines)
	// picture has 4 MiB. Its pattern shows a part that is out of place.
	picture = bytes.Repeat([]byte("0123456789a"), 1<<20)[:4<<20]
)

// crowd is the clients that return after the restart.
type crowd struct {
	t      *testing.T
	socket string

	connecting sync.WaitGroup // the clients that have yet to make their request
	reading    sync.WaitGroup // the clients that have yet to finish their work
	reported   sync.Once

	hurry    chan struct{} // each token lets one slow upload finish
	refusals atomic.Int64  // how often the peer has refused an upload

	mu    sync.Mutex
	conns []net.Conn
}

// A behavior is what the client with a number does. It calls connected once it has made its request.
// A client that returns keeps its connection until the end of the test.
type behavior func(number int, connected func()) error

func (c *crowd) start(count int, behave behavior) {
	for number := range count {
		c.connecting.Add(1)
		connected := sync.OnceFunc(c.connecting.Done)
		c.reading.Go(func() {
			defer connected()
			if err := behave(number, connected); err != nil {
				c.reported.Do(func() { c.t.Errorf("the first client that has failed: %v", err) })
			}
		})
	}
}

func (c *crowd) keep(conn net.Conn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.conns = append(c.conns, conn)
}

func (c *crowd) leave() {
	c.reported.Do(func() {})
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, conn := range c.conns {
		_ = conn.Close()
	}
}

func dial(from, addr string) (net.Conn, error) {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}
	conn, err := dialer.Dial("tcp", addr)
	if err != nil {
		return nil, err
	}
	return conn, conn.SetDeadline(time.Now().Add(patience))
}

func (c *crowd) silent(addr string) behavior {
	return func(int, func()) error {
		conn, err := dial(staying, addr)
		if err == nil {
			c.keep(conn)
		}
		return err
	}
}

// pausedReader makes an HTTP request, and reads only the response's header.
func (c *crowd) pausedReader(from, request string) behavior {
	connect := func() (net.Conn, error) { return dial(from, apiAddr) }
	if from == onSocket {
		connect = func() (net.Conn, error) { return net.Dial("unix", c.socket) }
	}
	return func(int, func()) error {
		conn, err := connect()
		if err != nil {
			return err
		}
		c.keep(conn)
		_, _ = fmt.Fprintf(conn, "%s HTTP/1.1\r\nHost: localhost\r\n\r\n", request) // After an error, the read fails too.
		resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
		if err != nil || resp.StatusCode != http.StatusOK {
			return fmt.Errorf("%s: %v, %v", request, resp, err)
		}
		return nil
	}
}

// batchSender sends a full batch. It repeats one that is refused, as the response asks.
func (c *crowd) batchSender(_ int, connected func()) error {
	connected()
	return c.untilAccepted(func() (bool, error) { return sendBatch(bytes.NewReader(fullBatch)) })
}

func (c *crowd) scraper(int, func()) error { return scrape(0) }

type message struct{ Topic, Text string }

// replica is what a fast client knows of the values.
type replica struct {
	isNew map[string]bool // by topic
	news  int
}

func newReplica() *replica { return &replica{isNew: map[string]bool{}} }

func (r *replica) add(m message) error {
	isNew := strings.HasPrefix(m.Text, "new")
	switch was := r.isNew[m.Topic]; {
	case was && !isNew:
		return fmt.Errorf("%s has gone back to its old value", m.Topic)
	case isNew && !was:
		r.news++
	}
	r.isNew[m.Topic] = isNew
	return nil
}

// follow adds messages until the replica has all values, and the newest of each.
func (r *replica) follow(next func() (message, error)) error {
	for len(r.isNew) < valueCount || r.news < changedValues {
		m, err := next()
		if err := cmp.Or(err, r.add(m)); err != nil {
			return fmt.Errorf("a fast reader has %d values, of which %d are new: %w", len(r.isNew), r.news, err)
		}
	}
	return nil
}

func (c *crowd) fastStream(_ int, connected func()) error {
	resp, err := client.Get("http://" + apiAddr + "/subscribe?topic=v/%23&current=true")
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	connected()
	lines := json.NewDecoder(resp.Body)
	return newReplica().follow(func() (m message, err error) {
		err = lines.Decode(&m)
		return m, err
	})
}

func (c *crowd) fastList(_ int, connected func()) error {
	connected()
	return listValues("v/%23", valueCount)
}

func (c *crowd) fastPanel(number int, connected func()) error {
	d, err := dialMQTT(staying, fmt.Sprint("fast-", number), false)
	if err != nil {
		return err
	}
	c.keep(d)
	if err := d.subscribe("v/#", 0); err != nil {
		return err
	}
	connected()
	return newReplica().follow(d.receive)
}

// camera sends two frames, each for one of the slow viewers.
func (c *crowd) camera(number int, connected func()) error {
	d, err := dialMQTT(staying, fmt.Sprint("camera-", number), false)
	if err != nil {
		return err
	}
	c.keep(d)
	connected()
	first := d.publish(fmt.Sprint("frames/", 2*number), picture, false)
	return cmp.Or(first, d.publish(fmt.Sprint("frames/", 2*number+1), picture, false))
}

func (c *crowd) subscriber(id, filter string, qos packet.Options) (*device, error) {
	d, err := dialMQTT(staying, id, false)
	if err != nil {
		return nil, err
	}
	c.keep(d)
	return d, cmp.Or(d.subscribe(filter, qos), d.await(packet.Suback))
}

// panel describes an MQTT subscriber.
type panel struct {
	name, filter, from string
	qos                packet.Options
	persistent         bool
	pause              time.Duration // the time for each message; zero means that it never reads one
}

func (c *crowd) panel(p panel) behavior {
	return func(number int, _ func()) error {
		d, err := dialMQTT(cmp.Or(p.from, staying), fmt.Sprint(p.name, "-", number), p.persistent)
		if err != nil {
			return err
		}
		c.keep(d)
		if p.filter != "" {
			if err := cmp.Or(d.subscribe(p.filter, p.qos), d.await(packet.Suback)); err != nil {
				return err
			}
		}
		if p.pause > 0 {
			go func() {
				for _, err := d.receive(); err == nil; _, err = d.receive() {
					time.Sleep(p.pause)
				}
			}()
		}
		return nil
	}
}

// device is a connection of MQTT 3.1.1.
type device struct {
	net.Conn
	reader packet.Reader
}

func dialMQTT(from, id string, persistent bool) (*device, error) {
	return logIn(from, &packet.Login{ClientID: id, Clean: !persistent})
}

func logIn(from string, login *packet.Login) (*device, error) {
	conn, err := dial(from, mqttAddr)
	if err != nil {
		return nil, err
	}
	d := &device{conn, packet.Reader{From: conn, Version: packet.V311, Limit: math.MaxInt32}}
	login.Version = packet.V311
	if from == vanishing {
		login.KeepAlive = 60
	}
	if err := cmp.Or(d.write(&packet.Packet{Type: packet.Connect, Login: login}), d.await(packet.Connack)); err != nil {
		return nil, fmt.Errorf("connect %s: %w", login.ClientID, err)
	}
	return d, nil
}

func (d *device) write(p *packet.Packet) error {
	_, err := d.Write(packet.Append(nil, p, packet.V311))
	return err
}

// disconnect ignores errors, which mean that the connection has already ended.
func (d *device) disconnect() {
	_ = d.write(&packet.Packet{Type: packet.Disconnect})
	_ = d.Close()
}

func (d *device) await(want packet.Type) error {
	var p packet.Packet
	if err := d.reader.Read(&p); err != nil || p.Type != want || p.Reason != packet.Success {
		return fmt.Errorf("got a packet of type %d with the reason %#x, want type %d: %v", p.Type, p.Reason, want, err)
	}
	return nil
}

func (d *device) subscribe(filter string, qos packet.Options) error {
	return d.write(&packet.Packet{Type: packet.Subscribe, ID: 1, Filters: []packet.Filter{{Text: filter, Options: qos}}})
}

func (d *device) publish(topic string, payload []byte, retain bool) error {
	p := packet.Packet{Type: packet.Publish, ID: 1, QoS: 1, Topic: topic, Payload: payload, Retain: retain}
	return cmp.Or(d.write(&p), d.await(packet.Puback))
}

// receive returns the next message, and acknowledges it.
func (d *device) receive() (m message, err error) {
	var p packet.Packet
	for err == nil && p.Type != packet.Publish {
		err = d.reader.Read(&p)
	}
	if err == nil && p.QoS > 0 {
		err = d.write(&packet.Packet{Type: packet.Puback, ID: p.ID})
	}
	return message{p.Topic, string(p.Payload)}, err
}
