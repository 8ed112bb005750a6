package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"golang.org/x/term"

	terminal "hearsay/internal/console"
	"hearsay/internal/core/wire"
	"hearsay/internal/paste"
	"hearsay/internal/quantity"
	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/fleet/replicas"
)

// console reads what a person types, and prints what happens above it.
type console struct {
	in     io.Reader
	out    io.Writer
	began  time.Time
	person bool // at a terminal
	typed  bool // the input is a terminal, wherever the output goes
	loud   bool
	prompt *terminal.Console // prompt is nil without a terminal that can show one.

	mu      sync.Mutex
	pending chan struct{} // a token for each message of which it is still to be told how it fared
}

// maxPending is how many messages may be waited for; until then no further line is read.
const maxPending = 64

func newConsole(s streams, loud bool) *console {
	c := &console{in: s.in, out: s.out, began: time.Now(), loud: loud, person: loud && isTerminal(s.in) && isTerminal(s.out), pending: make(chan struct{}, maxPending)}
	c.typed = isTerminal(s.in)
	if c.person {
		c.prompt = terminal.Open(s.in, s.out, appendPlain)
	}
	if c.prompt != nil {
		c.in = c.prompt
		c.out = c.prompt
	}
	return c
}

func appendPlain(dst, text []byte) []byte {
	return append(dst, quantity.Plain(string(text))...)
}

func isTerminal(x any) bool {
	f, ok := x.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

// hello prints the first lines of the log. If socketLater is set, the first steps offer the socket.
func (c *console) hello(l *lab, attached, socketLater bool) {
	peers := l.Fleet.Peers()
	if attached {
		peers = nil // others start them, and may not have yet
		c.print(fmt.Sprintf("hearsay lab: watching the peers %s. Page: %s", whereOf(l.Fleet.Engine()), l.url()))
	} else {
		keys := "Ctrl+C"
		if c.inBackground() {
			keys = "After fg, Ctrl+C"
		}
		c.print(fmt.Sprintf("hearsay lab: %s %s. Page: %s   %s ends it all.", quantity.Count(len(peers), "peer"), whereOf(l.Fleet.Engine()), l.url(), keys))
	}
	if err := fleet.Watches(l.Fleet); err != nil && !socketLater {
		c.said(err.Error())
	}
	if l.KeyFile != "" {
		c.said("clients need the key to connect to the peers: --key-file " + paste.Word(l.KeyFile, "FILE"))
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
	fmt.Fprintln(c.out, line)
}

// inBackground reports whether the keys of the terminal go to the shell.
func (c *console) inBackground() bool { return c.prompt != nil && !c.prompt.IsForeground() }

// bye removes the prompt, and restores the terminal.
func (c *console) bye() {
	if c.prompt != nil {
		c.prompt.Close()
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
	signal.Ignore(terminal.SIGTTIN)
	context.AfterFunc(ctx, c.bye) // From then on, a second Ctrl+C ends the process immediately.
	longest := wire.MaxBody
	if c.prompt != nil {
		longest = terminal.MaxLine // The lab refuses a line that is too long, and the prompt stays.
	}
	lines := make(chan string)
	go func() {
		defer close(lines)
		in := bufio.NewScanner(c.in)
		in.Buffer(nil, longest+2)
		for in.Scan() {
			line := strings.TrimRight(in.Text(), "\r")
			if line == "" {
				continue
			}
			if !utf8.ValidString(line) {
				c.said(fmt.Sprintf("not sent: %v", errNotUTF8))
				continue
			}
			select {
			case lines <- line:
			case <-ctx.Done():
				return
			}
		}
		c.bye()
		if ctx.Err() == nil {
			c.reportEnd(in.Err())
		}
	}()
	return lines
}

// reportEnd says why the lab reads no further lines. The plain end of a pipe or file needs no report.
func (c *console) reportEnd(err error) {
	switch {
	case errors.Is(err, bufio.ErrTooLong):
		c.said(fmt.Sprintf("stopped reading standard input: %v (a message has at most %d bytes)", err, wire.MaxBody))
	case err != nil:
		c.said(fmt.Sprintf("stopped reading standard input: %v (a background job cannot read its terminal; `lab send` still works)", err))
	case c.prompt != nil:
		c.said("Input has ended. The lab keeps running, and Ctrl+C ends it.")
	}
}
