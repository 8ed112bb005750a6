package mqtt_test

import (
	"bufio"
	"errors"
	"fmt"
	"math"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/testkit"
)

// benchPatience is how long a benchmark waits for a broker.
const benchPatience = time.Minute

func check(b *testing.B, errs ...error) {
	if err := errors.Join(errs...); err != nil {
		b.Helper()
		b.Fatal(err)
	}
}

// broker is a process of the peer or of Mosquitto, on loopback.
type broker struct {
	pid  int
	addr string
	log  string // the file with its standard error
}

// buildPeer returns the program's path. It skips the benchmark if there is no Mosquitto to compare with.
func buildPeer(b *testing.B) string {
	program := filepath.Join(b.TempDir(), "peer")
	if out, err := exec.Command("go", "build", "-o", program, "hearsay/peer").CombinedOutput(); err != nil {
		b.Fatalf("build the peer: %v\n%s", err, out)
	}
	return program
}

func startPeer(b *testing.B, program string, flags ...string) *broker {
	private := []string{
		"--interface", "lo", "--group", "none", "--listen", "127.0.0.1:0",
		"--http", "none", "--socket", "none", "--mqtt", "127.0.0.1:0", "--quiet",
	}
	p := startBroker(b, program, append(private, flags...)...)
	p.addr = p.logged(b, `msg=MQTT addr=tcp://(\S+)\s`)
	return p
}

// Nagle's algorithm, which is Mosquitto's default, saves it TCP segments and delays some messages.
const (
	withNagle = "set_tcp_nodelay false"
	noDelay   = "set_tcp_nodelay true"
)

// startMosquitto lifts its limit of 1,000 queued messages.
func startMosquitto(b *testing.B, setting string) *broker {
	free, err := net.Listen("tcp", "127.0.0.1:0")
	check(b, err)
	check(b, free.Close())
	config := filepath.Join(b.TempDir(), "mosquitto.conf")
	const settings = "listener %d 127.0.0.1\nallow_anonymous true\nmax_queued_messages 0\n%s\n"
	check(b, os.WriteFile(config, fmt.Appendf(nil, settings, free.Addr().(*net.TCPAddr).Port, setting), 0o600))
	m := startBroker(b, testkit.NeedServer(b, "mosquitto", "mosquitto"), "-c", config)
	m.addr = free.Addr().String()
	m.logged(b, `version (\S+) running`)
	return m
}

func startBroker(b *testing.B, program string, args ...string) *broker {
	// Go raises its own limit on open files. A child inherits that only once it was set explicitly.
	var files syscall.Rlimit
	check(b, syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files))
	check(b, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &files))

	log, err := os.Create(filepath.Join(b.TempDir(), "log"))
	check(b, err)
	cmd := exec.Command(program, args...)
	cmd.Stderr = log
	cmd.Env = []string{} // the user's settings for a peer do not apply
	check(b, cmd.Start(), log.Close())
	b.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	return &broker{pid: cmd.Process.Pid, log: log.Name()}
}

// logged waits for a match in the broker's log, and returns its first group.
func (s *broker) logged(b *testing.B, pattern string) string {
	wanted := regexp.MustCompile(pattern)
	var text []byte
	found := testkit.Poll(benchPatience, func() bool {
		var err error
		text, err = os.ReadFile(s.log)
		check(b, err)
		return wanted.Match(text)
	})
	if !found {
		b.Fatalf("the broker has not logged %s:\n%s", pattern, text)
	}
	return string(wanted.FindSubmatch(text)[1])
}

// cpuTime is that of all threads, in the program and in the kernel.
func (s *broker) cpuTime(b *testing.B) time.Duration {
	clock := int32(^s.pid<<3 | 2) // what clock_getcpuclockid(3) returns on Linux
	var t unix.Timespec
	check(b, unix.ClockGettime(clock, &t))
	return time.Duration(t.Nano())
}

func (s *broker) anonymousKiB(b *testing.B) float64 {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", s.pid))
	check(b, err)
	match := regexp.MustCompile(`RssAnon:\s*(\d+)`).FindSubmatch(status)
	if match == nil {
		b.Fatal("the broker has ended")
	}
	size, err := strconv.ParseFloat(string(match[1]), 64)
	check(b, err)
	return size
}

// benchClient speaks MQTT 3.1.1. What it sends waits in a buffer until it has to wait for the broker.
type benchClient struct {
	conn   net.Conn
	in     packet.Reader
	out    *bufio.Writer
	last   packet.Packet
	lastID uint16 // of SUBSCRIBE
	err    error  // the first one, after which the client does nothing
}

func dial(b *testing.B, server *broker, id string) *benchClient {
	conn, err := net.Dial("tcp", server.addr)
	check(b, err)
	b.Cleanup(func() { _ = conn.Close() })
	c := &benchClient{conn: conn, out: bufio.NewWriter(conn)}
	c.in = packet.Reader{From: c, Version: packet.V311, Limit: math.MaxInt32}
	c.send(&packet.Packet{Type: packet.Connect, Login: &packet.Login{Version: packet.V311, ClientID: id, Clean: true, KeepAlive: 3600}})
	reason := c.await(packet.Connack).Reason
	check(b, c.err)
	if reason != packet.Success {
		b.Fatalf("%s is refused with %#x", id, reason)
	}
	return c
}

func (c *benchClient) Read(p []byte) (int, error) {
	if err := errors.Join(c.out.Flush(), c.conn.SetDeadline(time.Now().Add(benchPatience))); err != nil {
		return 0, err
	}
	return c.conn.Read(p)
}

func (c *benchClient) send(p *packet.Packet) {
	if c.err == nil {
		_, c.err = c.out.Write(packet.Append(c.out.AvailableBuffer(), p, packet.V311))
	}
}

func (c *benchClient) subscribe(qos packet.Options, filters ...string) {
	c.lastID++
	p := packet.Packet{Type: packet.Subscribe, ID: c.lastID}
	for _, text := range filters {
		p.Filters = append(p.Filters, packet.Filter{Text: text, Options: qos})
	}
	c.send(&p)
}

// await returns the next packet of a type, which is good until the next call. It acknowledges messages.
func (c *benchClient) await(want packet.Type) *packet.Packet {
	for c.err == nil {
		c.err = c.in.Read(&c.last)
		if c.last.Type == packet.Publish && c.last.QoS > 0 {
			c.send(&packet.Packet{Type: packet.Puback, ID: c.last.ID})
		}
		if c.last.Type == want {
			break
		}
	}
	return &c.last
}
