// Package console keeps a prompt and the line that is being typed below all output on a terminal.
//
// The terminal stops echoing and collecting lines, but still turns Ctrl+C into a signal and still obeys Ctrl+S. The console
// changes the terminal's mode only while the process is in the foreground. A background job has no prompt.
//
// The package has its own line editor. That of x/term silently drops input after 4,096 characters, drops tabs, takes Ctrl+C for the
// end of input, and counts each character as one column.
package console

import (
	"bytes"
	"errors"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/term"
)

const (
	// foregroundEvery is how often a background job checks whether it has the terminal. A shell's fg sends a running job no signal.
	foregroundEvery = 100 * time.Millisecond
	// eraseWithin is how long Close waits for a terminal that takes no output, as after Ctrl+S.
	eraseWithin = 500 * time.Millisecond
	// defaultColumns is the width of a terminal that reports none, such as a serial line.
	defaultColumns = 80
)

// SIGTTIN stops a Unix process that reads its terminal from the background. A program that reads
// standard input should ignore it. Package syscall has no name for it on Windows, which never sends it.
const SIGTTIN = syscall.Signal(21)

// The control sequences that the console sends.
const (
	erasePrompt = "\r\x1b[J"
	clearScreen = "\x1b[H\x1b[2J"
	wrapOff     = "\x1b[?7l"
	wrapOn      = "\x1b[?7h"
)

// Escape appends text to dst in a form that has no control characters.
type Escape func(dst, text []byte) []byte

// A Console reads typed lines from a terminal, and writes output above the prompt. One goroutine may read, and any may write.
type Console struct {
	in, out *os.File
	escape  Escape

	// A holder of modeMu never waits long for a write, so the terminal can be restored while its output is blocked.
	modeMu  sync.Mutex
	tty     tty
	closed  chan struct{}
	editing atomic.Bool // The terminal is in our mode, so the prompt is to be shown.

	screenMu sync.Mutex
	editor   editor
	shown    bool // The prompt is on the screen.

	// Only Read uses these fields.
	watching bool
	entered  bytes.Buffer // Read has yet to return this part of a line.
	keys     []byte       // The editor has yet to get these bytes.
	readErr  error
}

// Open returns a console if both streams are a terminal that understands control sequences, and nil otherwise. The terminal stays
// as it is until the first Read.
func Open(in io.Reader, out io.Writer, escape Escape) *Console {
	keyboard, isFile := in.(*os.File)
	if !isFile || !IsTerminal(keyboard) || !IsTerminal(out) || os.Getenv("TERM") == "dumb" {
		return nil
	}
	c := &Console{in: keyboard, out: out.(*os.File), escape: escape, closed: make(chan struct{})}
	c.tty = newTTY(c.in, c.out)
	if !c.tty.isCapable() {
		return nil
	}
	return c
}

// IsTerminal reports whether w is a terminal.
func IsTerminal(w io.Writer) bool {
	f, isFile := w.(*os.File)
	return isFile && term.IsTerminal(int(f.Fd()))
}

// Read shows the prompt, and returns the lines that the user enters, each with its line feed. It returns io.EOF after Ctrl+D or Close.
func (c *Console) Read(p []byte) (int, error) {
	if !c.watching {
		c.watching = true
		c.watchSignals()
	}
	for c.entered.Len() == 0 && c.readErr == nil {
		if len(c.keys) == 0 {
			c.keys, c.readErr = c.readKeys()
		}
		switch c.edit() {
		case keySuspend:
			c.suspend()
		case keyEndInput:
			c.readErr = io.EOF
		}
	}
	if c.entered.Len() > 0 {
		return c.entered.Read(p)
	}
	return 0, c.readErr
}

// readKeys waits until the process has the terminal, and then for input.
func (c *Console) readKeys() ([]byte, error) {
	keys := make([]byte, 4096)
	for retried := false; ; retried = true {
		if err := c.awaitForeground(); err != nil {
			return nil, err
		}
		n, err := c.in.Read(keys)
		// A read fails when the process is moved to the background. It may be in the foreground again by now, so try twice.
		if err == nil || errors.Is(err, io.EOF) || retried && c.tty.isForeground() {
			return keys[:n], err
		}
	}
}

// IsForeground reports whether the process gets the keys that are typed.
func (c *Console) IsForeground() bool { return c.tty.isForeground() }

func (c *Console) awaitForeground() error {
	for !c.editing.Load() || !c.tty.isForeground() {
		if err := c.takeTerminal(); err != nil || c.editing.Load() {
			return err
		}
		time.Sleep(foregroundEvery)
	}
	return nil
}

// edit passes the waiting keys to the editor, up to the first one that Read must act on. It returns the last key that it passed.
func (c *Console) edit() (last key) {
	c.screenMu.Lock()
	defer c.screenMu.Unlock()
	var echo []byte
	for len(c.keys) > 0 && last != keyEnter && last != keySuspend && last != keyEndInput {
		last = c.editor.press(c.keys[0])
		c.keys = c.keys[1:]
		if last == keyClear {
			echo = []byte(clearScreen)
		}
	}
	if len(c.keys) == 0 {
		c.editor.decoder.pause()
	}
	if last == keyEnter || last == keyEndInput && len(c.editor.line) > 0 {
		line := c.editor.take()
		echo = append(c.escape(append(echo, prompt...), line), '\n')
		c.entered.Write(append(line, '\n'))
	}
	_ = c.paint(echo) // input works without an echo, and Write reports a broken terminal
	return last
}

// Write prints whole lines above the prompt. The caller must have escaped any text of other users.
func (c *Console) Write(lines []byte) (int, error) {
	c.screenMu.Lock()
	defer c.screenMu.Unlock()
	if err := c.paint(lines); err != nil {
		return 0, err
	}
	return len(lines), nil
}

// Beside returns a writer for another stream that goes to the terminal, such as standard error. Its lines appear above the prompt too.
func (c *Console) Beside(w io.Writer) io.Writer { return beside{console: c, stream: w} }

type beside struct {
	console *Console
	stream  io.Writer
}

func (b beside) Write(lines []byte) (int, error) {
	c := b.console
	c.screenMu.Lock()
	defer c.screenMu.Unlock()
	_, _ = c.out.Write(c.appendErase(nil)) // the lines matter more than the prompt
	n, err := b.stream.Write(lines)
	_ = c.paint(nil)
	return n, err
}

// paint replaces the prompt by lines, and draws it again below them. The caller holds screenMu.
func (c *Console) paint(lines []byte) error {
	frame := append(c.appendErase(nil), lines...)
	if c.editing.Load() {
		row, toCursor := c.editor.view(c.columns(), c.escape)
		// The terminal may draw a character wider than we expect. The row must not wrap even then, or it could not be erased.
		frame = append(append(frame, wrapOff...), row...)
		if toCursor < len(row) {
			frame = append(append(frame, '\r'), row[:toCursor]...)
		}
		frame = append(frame, wrapOn...)
		c.shown = true
	}
	if len(frame) == 0 {
		return nil
	}
	_, err := c.out.Write(frame)
	return err
}

// appendErase appends the sequence that removes the prompt. In the background, the last row is the shell's, and must stay.
func (c *Console) appendErase(frame []byte) []byte {
	if c.shown && c.tty.isForeground() {
		frame = append(frame, erasePrompt...)
	}
	c.shown = false
	return frame
}

func (c *Console) repaint() { _, _ = c.Write(nil) } // the next output reports a broken terminal

func (c *Console) columns() int {
	columns, _, err := term.GetSize(int(c.out.Fd()))
	if err != nil || columns <= 0 {
		return defaultColumns
	}
	return columns
}

// takeTerminal sets our mode and shows the prompt, if the process is in the foreground. It returns io.EOF after Close.
func (c *Console) takeTerminal() error {
	err := c.setMode()
	c.repaint()
	return err
}

func (c *Console) setMode() error {
	c.modeMu.Lock()
	defer c.modeMu.Unlock()
	if c.isClosed() {
		return io.EOF
	}
	if !c.tty.isForeground() {
		c.editing.Store(false)
		return nil
	}
	err := c.tty.set()
	c.editing.Store(err == nil)
	return err
}

// releaseTerminal removes the prompt, and restores the terminal's mode. The caller holds modeMu.
func (c *Console) releaseTerminal() {
	if !c.editing.Swap(false) {
		return
	}
	erased := make(chan struct{})
	go func() {
		defer close(erased)
		c.repaint()
	}()
	select {
	case <-erased:
	case <-time.After(eraseWithin):
	}
	if c.tty.isForeground() {
		c.tty.restore()
	}
}

// suspend stops the job as Ctrl+Z does, with the terminal in its former mode. The typed line returns with the prompt.
func (c *Console) suspend() {
	c.modeMu.Lock()
	defer c.modeMu.Unlock()
	if canSuspend() {
		c.releaseTerminal()
		stopJob()
	}
}

// Close removes the prompt and restores the terminal permanently. Writes still work. It may be called more than once.
func (c *Console) Close() {
	c.modeMu.Lock()
	defer c.modeMu.Unlock()
	if !c.isClosed() {
		close(c.closed)
		c.releaseTerminal()
	}
}

func (c *Console) isClosed() bool {
	select {
	case <-c.closed:
		return true
	default:
		return false
	}
}
