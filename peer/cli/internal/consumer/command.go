package consumer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"time"

	"hearsay/peer/api"
	"hearsay/peer/internal/format/tracing"
)

const (
	// FinishFor is how long a command may continue after Ctrl+C, so that a short command is neither interrupted nor
	// repeated.
	FinishFor = time.Second
	// stopFor is how long a command may take to end after SIGTERM, before it is killed.
	stopFor = 5 * time.Second
	// slowAfter is how long a command runs before a warning is logged. The time doubles for each further warning.
	slowAfter = time.Minute
)

var (
	errTimeout = errors.New("it ran longer than --exec-timeout")
	errStopped = errors.New("it was stopped with the reader")
	errEvicted = errors.New("it was stopped, since the reader's membership has ended")
)

// A Command is a shell command that runs for each message. No message data is ever put on its command line.
type Command struct {
	Line           string          // the command line for the shell
	Stdout, Stderr io.Writer       // receive the output of the process
	Interrupted    context.Context // when it ends, a running process is stopped; the end of Run's context lets it finish
	Drains         bool            // --drain is set, so Interrupted ends some time after the signal

	Timeout     time.Duration // an attempt that runs longer fails; 0 means no timeout
	MaxAttempts int           // a message is discarded after this many attempts; 0 means no limit
	DeadLetter  string        // the topic for discarded messages; empty for none
	Reply       bool          // the command's output is sent as the reply to a request
	Parallel    int           // how many commands may run at a time for transient requests; 0 means 1
	Tracer      Tracer        // gets a span for each attempt; may be nil
}

// start prepares the process that runs the command for message m. The command does not run until
// process.release is called.
func (c *Command) start(sh *shell, m *api.Message, payload []byte, attempt int, traceparent string, stdout, stderr io.Writer) (*process, error) {
	input, closeInput, err := openPayload(payload)
	if err != nil {
		return nil, fmt.Errorf("the payload cannot be put into a pipe or a temporary file; set TMPDIR to a writable folder: %w", err)
	}
	cmd := shellCommand(c.Line)
	cmd.Env = environment(inTrace(os.Environ(), traceparent, tracing.StateIn(m.AllHeaders())), m, attempt)
	cmd.Stdin = input
	cmd.Stdout = stdout
	cmd.Stderr = stderr
	cmd.WaitDelay = stopFor
	p, err := sh.start(cmd, closeInput)
	if err != nil {
		closeInput()
	}
	return p, err
}

// A stoppable is a command that is running.
type stoppable interface {
	// wait returns when the shell has ended.
	wait() error
	// stop ends the command and all its descendants. The caller closes exited when wait has returned.
	stop(exited <-chan struct{})
}

// supervise waits for a command to end, and stops it on timeout. A stopped command counts as failed regardless of its exit
// code, because it may not have finished. supervise also stops the command when evicted is closed. That channel may be nil.
func (c *Command) supervise(p stoppable, evicted <-chan struct{}, log *slog.Logger) error {
	var result error
	exited := make(chan struct{})
	go func() {
		defer close(exited)
		result = p.wait()
	}()
	var timeout, grace <-chan time.Time
	if c.Timeout > 0 {
		timeout = time.After(c.Timeout)
	}
	interrupted := c.Interrupted.Done()
	running := slowAfter
	slow := time.After(running)
	for {
		select {
		case <-exited:
			return c.settle(p, exited, result)
		case <-slow:
			log.Warn("the command is still running, and later messages wait; --exec-timeout ends a command that hangs", "running", running)
			slow = time.After(running)
			running *= 2
		case <-timeout:
			p.stop(exited)
			return fmt.Errorf("%w %v", errTimeout, c.Timeout)
		case <-evicted:
			p.stop(exited)
			return errEvicted
		case <-interrupted:
			interrupted = nil
			timeout = nil
			grace = time.After(FinishFor)
		case <-grace:
			p.stop(exited)
			return errStopped
		}
	}
}

// settle returns the outcome of a command that exited by itself, and not because supervise stopped
// it.
func (c *Command) settle(p stoppable, exited <-chan struct{}, result error) error {
	// ErrWaitDelay only means that a background process still has the command's output open.
	if result == nil || errors.Is(result, exec.ErrWaitDelay) {
		return nil
	}
	// systemd sends SIGTERM to all processes of a service, so the command may die just before this
	// process sees its own signal. Wait briefly for that signal, so that the shutdown does not
	// count as a failure of the command.
	if endedByStopSignal(result) {
		_ = sleep(c.Interrupted, FinishFor) // the check below covers the error
	}
	if c.Interrupted.Err() != nil {
		p.stop(exited)
	}
	return result
}
