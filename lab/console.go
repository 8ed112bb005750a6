package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"golang.org/x/term"

	"hearsay/internal/core/wire"
	"hearsay/lab/fleet"
	"hearsay/lab/fleet/replicas"
	"hearsay/lab/quantity"
)

// console reads what a person types, and prints what happens above it.
type console struct {
	in     io.Reader
	out    io.Writer
	began  time.Time
	person bool // at a terminal
	loud   bool

	mu      sync.Mutex
	pending chan struct{} // a token for each message of which it is still to be told how it fared
}

// maxPending is how many messages may be waited for; until then no further line is read.
const maxPending = 64

func newConsole(s streams, loud bool) *console {
	return &console{in: s.in, out: s.out, began: time.Now(), loud: loud, person: loud && isTerminal(s.in) && isTerminal(s.out), pending: make(chan struct{}, maxPending)}
}

func isTerminal(x any) bool {
	f, ok := x.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

func (c *console) hello(l *lab, attached bool) {
	peers := l.Fleet.Peers()
	if attached {
		peers = nil // others start them, and may not have yet
		c.print(fmt.Sprintf("hearsay lab: watching the peers %s. Page: %s", whereOf(l.Fleet.Engine()), l.url()))
	} else {
		c.print(fmt.Sprintf("hearsay lab: %s %s. Page: %s   Ctrl+C ends it all.", quantity.Count(len(peers), "peer"), whereOf(l.Fleet.Engine()), l.url()))
	}
	if err := fleet.Watches(l.Fleet); err != nil {
		c.said(err.Error())
	}
	if l.KeyFile != "" {
		c.said("clients need the key to connect to the peers: --key-file " + l.KeyFile)
	}
	if n := len(peers); n > 0 {
		text := peers[0].Name
		if n > 1 {
			text += " … " + peers[n-1].Name
		}
		c.said(text + " started")
	}
}

func whereOf(engine string) string {
	switch engine {
	case "docker", replicas.Engine:
		return "in containers"
	case "sim":
		return "in virtual time"
	}
	return "on this machine"
}

func (c *console) said(text string) {
	c.print(fmt.Sprintf("%5.1f s  %s", time.Since(c.began).Seconds(), quantity.Lines(text)))
}

func (c *console) print(line string) {
	if !c.loud {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.person {
		fmt.Fprintf(c.out, "\r\x1b[K%s\n> ", line)
		return
	}
	fmt.Fprintln(c.out, line)
}

func (c *console) bye() {
	if c.person {
		fmt.Fprint(c.out, "\r\x1b[K")
	}
}

// later does something that takes time, without holding up what is typed, as long as not too much is pending.
func (c *console) later(f func()) {
	c.pending <- struct{}{}
	go func() {
		defer func() { <-c.pending }()
		f()
	}()
}

func (c *console) lines(ctx context.Context) <-chan string {
	lines := make(chan string)
	go func() {
		defer close(lines)
		in := bufio.NewScanner(c.in)
		in.Buffer(nil, wire.MaxBody+2)
		for in.Scan() {
			line := strings.TrimRight(in.Text(), "\r")
			if line == "" {
				c.again()
				continue
			}
			if !utf8.ValidString(line) {
				c.said(fmt.Sprintf("not sent: %v", errNotUTF8))
				continue
			}
			select {
			case lines <- line:
				c.again()
			case <-ctx.Done():
				return
			}
		}
		if in.Err() != nil && ctx.Err() == nil {
			c.said(fmt.Sprintf("stopped reading standard input: %v (a message has at most %d bytes)", in.Err(), wire.MaxBody))
		}
	}()
	return lines
}

// again shows that the next line can be typed.
func (c *console) again() {
	if c.person {
		c.mu.Lock()
		defer c.mu.Unlock()
		fmt.Fprint(c.out, "> ")
	}
}
