package node_test

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"hearsay/peer/node"
)

// capabilities is the note without which a node takes its neighbor for an old release.
const capabilities = "ORIGIN 0 00000000000000000000000000000000.0 can,253,0\n"

// stranger is a hostile peer. It writes the wire format by hand, so that it can say what our encoder would not.
// This file and the lies of silence_test.go are all that must change with the format.
type stranger struct {
	t    *testing.T
	conn net.Conn
	in   *bufio.Reader
	done chan struct{}

	// about is the ID of a peer. The stranger says lie once for each of its origins, as soon as it hears of it; %s
	// is the origin.
	about, lie string
	// gap is what it says when it is asked for messages.
	gap string
	// once has it lie about one origin only.
	once bool

	lies atomic.Int64 // told so far
}

// link makes the stranger a neighbor of victim, and has it lie until the test ends.
func (s *stranger) link(t *testing.T, victim *node.Node) {
	t.Helper()
	s.t, s.done = t, make(chan struct{})
	s.connect(victim)
	go s.talk()
	t.Cleanup(func() {
		s.conn.Close()
		<-s.done
	})
}

// connect shakes hands and returns once the stranger has a link.
func (s *stranger) connect(victim *node.Node) {
	s.t.Helper()
	conn, err := net.Dial("tcp", victim.Addr().String())
	if err != nil {
		s.t.Fatal(err)
	}
	s.conn, s.in = conn, bufio.NewReader(conn)
	conn.SetDeadline(time.Now().Add(10 * time.Second))
	fmt.Fprintf(conn, "HELLO 3 %s stranger 65535 0/3 0/6 - 0 3600000 urgent -\n", strings.Repeat("f", 32))
	for _, want := range []string{"HELLO", "WELCOME"} {
		if line, err := s.in.ReadString('\n'); err != nil || !strings.HasPrefix(line, want) {
			conn.Close()
			s.t.Fatalf("the node answered %q (%v), want %s", line, err, want)
		}
	}
	io.WriteString(conn, capabilities)
	conn.SetDeadline(time.Time{})
}

// talk answers what the node says until the connection ends.
func (s *stranger) talk() {
	defer close(s.done)
	origins := regexp.MustCompile(s.about + `\.[0-9a-f]+`)
	var known []string
	for {
		line, err := s.in.ReadString('\n')
		if err != nil {
			return
		}
		words := strings.Fields(line)
		switch words[0] {
		case "MSG":
			length, _ := strconv.Atoi(words[len(words)-1])
			if _, err := io.CopyN(io.Discard, s.in, int64(length)+1); err != nil {
				return
			}
		case "PING":
			fmt.Fprintf(s.conn, "PONG %s\n", words[1])
		case "GRAFT":
			io.WriteString(s.conn, s.gap)
		}
		for _, origin := range origins.FindAllString(line, -1) {
			if slices.Contains(known, origin) || s.once && len(known) > 0 {
				continue
			}
			known = append(known, origin)
			io.WriteString(s.conn, strings.ReplaceAll(fmt.Sprintf("CLOCK 5000000\nORIGIN 7 %s forger\n%s", origin, s.lie), "%s", origin))
			s.lies.Add(1)
		}
	}
}
