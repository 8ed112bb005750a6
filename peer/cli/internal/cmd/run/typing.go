package run

import (
	"io"
	"sync"
	"sync/atomic"

	"hearsay/internal/console"
	"hearsay/internal/core/wire"
	"hearsay/peer/cli/internal/display"
	"hearsay/peer/cli/internal/iostreams"
	"hearsay/peer/node"
)

// typist is the person who types into a peer and reads its output on a terminal. The person gets a prompt, and a few notices in
// place of the log. A nil typist means that the peer's streams are pipes or files, and its methods do nothing.
type typist struct {
	console *console.Console
	notices *logWriter // The node's loop writes notices, and must not wait for the terminal.
	seesLog bool       // Standard error is a terminal too.
	leaving atomic.Bool

	name     string // the peer's
	greeting sync.Once

	neighbors map[wire.ID]bool // Only the node's loop uses this field.
}

// findTypist returns the typist, if there is one, and the streams that the peer must use from now on.
func (c *Cmd) findTypist(s *iostreams.Streams) (*typist, *iostreams.Streams) {
	if c.JSON || c.Lab {
		return nil, s
	}
	terminal := console.Open(s.In, s.Out, display.AppendEscaped)
	if terminal == nil {
		return nil, s
	}
	t := &typist{console: terminal, seesLog: console.IsTerminal(s.Err), neighbors: map[wire.ID]bool{}}
	shared := &iostreams.Streams{In: terminal, Out: terminal, Err: s.Err, Program: s.Program, Version: s.Version}
	if t.seesLog {
		shared.Err = terminal.Beside(s.Err)
		t.notices = startLogWriter(shared.Err)
	} else {
		t.notices = startLogWriter(terminal)
	}
	return t, shared
}

// logQueue returns the queue for the log. If the typist sees the log, the notices share its queue, so that all lines keep their
// order.
func (t *typist) logQueue(stderr io.Writer) *logWriter {
	if t != nil && t.seesLog {
		return t.notices
	}
	return startLogWriter(stderr)
}

// noticeLine returns the line of a notice. The text may have names that other peers have chosen.
func noticeLine(text string) []byte {
	return append(display.AppendEscaped([]byte("* "), []byte(text)), '\n')
}

func (t *typist) notify(text string) {
	if t != nil {
		_, _ = t.notices.Write(noticeLine(text)) // it never fails
	}
}

// meet has the node report its neighbors.
func (t *typist) meet(cfg *node.Config) {
	if t != nil {
		t.name = cfg.Name
		cfg.Watch = t.watch
	}
}

// greet prints the greeting once: when the peer has started, or before the notice of its first neighbor.
func (t *typist) greet() {
	if t != nil {
		t.greeting.Do(func() {
			t.notify("This is " + t.name + ", looking for other peers. Type a line to send it. Ctrl+C leaves.")
		})
	}
}

// watch prints a notice when a neighbor comes or goes.
func (t *typist) watch(e node.Event) {
	switch {
	case t.leaving.Load():
	case e.Kind == node.LinkUp && !t.neighbors[e.Peer]:
		t.neighbors[e.Peer] = true
		t.greet()
		t.notify(e.Name + " is connected.")
	case e.Kind == node.LinkDown && e.Reason != wire.ReasonReplaced: // A new link to the same peer follows a replaced one.
		delete(t.neighbors, e.Peer)
		t.notify(e.Name + " " + departure(e.Reason) + ".")
	}
}

// departure says what became of a neighbor whose link has ended.
func departure(reason wire.Reason) string {
	switch reason {
	case wire.ReasonGoodbye:
		return "has left"
	case wire.ReasonRoom, wire.ReasonRotate:
		return "is no longer a neighbor, but is still in the mesh"
	case wire.ReasonTimeout:
		return "is disconnected: it does not answer"
	case wire.ReasonEOF, wire.ReasonReset:
		return "is disconnected: the connection broke"
	}
	return "is disconnected (" + string(reason) + ")"
}

// endInput removes the prompt when typed lines are no longer published. The peer keeps running.
func (t *typist) endInput() {
	if t == nil || t.leaving.Load() {
		return
	}
	t.console.Close()
	t.notify("Input has ended. The peer keeps running, and Ctrl+C leaves.")
}

// leave restores the terminal. It must precede anything that lets a signal end the process immediately.
func (t *typist) leave() {
	if t != nil {
		t.leaving.Store(true)
		t.console.Close()
	}
}

// close restores the terminal, and prints the last notices.
func (t *typist) close() {
	if t != nil {
		t.leave()
		t.notices.close(iostreams.FlushFor)
	}
}
