package console

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/windows"
)

// tty sets and restores the modes of a Windows console.
type tty struct {
	in, out           windows.Handle
	savedIn, savedOut uint32
}

func newTTY(in, out *os.File) tty {
	return tty{in: windows.Handle(in.Fd()), out: windows.Handle(out.Fd())}
}

// isCapable saves the console's modes, and reports whether it understands control sequences. Those before Windows 10 do not.
func (t *tty) isCapable() bool {
	if errors.Join(windows.GetConsoleMode(t.in, &t.savedIn), windows.GetConsoleMode(t.out, &t.savedOut)) != nil {
		return false
	}
	defer t.restore()
	return t.set() == nil
}

func (t *tty) isForeground() bool { return true }

// set turns off the console's echo and line editor. Ctrl+C remains a signal.
func (t *tty) set() error {
	in := t.savedIn&^(windows.ENABLE_ECHO_INPUT|windows.ENABLE_LINE_INPUT) | windows.ENABLE_VIRTUAL_TERMINAL_INPUT
	out := t.savedOut | windows.ENABLE_PROCESSED_OUTPUT | windows.ENABLE_VIRTUAL_TERMINAL_PROCESSING
	if err := errors.Join(windows.SetConsoleMode(t.in, in), windows.SetConsoleMode(t.out, out)); err != nil {
		return fmt.Errorf("set the console's mode: %w", err)
	}
	return nil
}

func (t *tty) restore() {
	// These fail only if the console is gone.
	_ = windows.SetConsoleMode(t.in, t.savedIn)
	_ = windows.SetConsoleMode(t.out, t.savedOut)
}

// canSuspend returns false, because Windows has no job control. Go reads Ctrl+Z there as the end of input.
func canSuspend() bool { return false }

func stopJob() {}

// watchSignals does nothing, because Windows has no signal for a resize. The next key or output redraws the prompt.
func (c *Console) watchSignals() {}
