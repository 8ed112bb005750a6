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
	// FinishFor is how long a command may go on after Ctrl+C, so that a short one is neither cut nor repeated.
	FinishFor = time.Second
	// stopFor is how long a command may take to end after SIGTERM, before it is killed.
	stopFor = 5 * time.Second
	// slowAfter is how long a command runs before the log says so. Each further warning comes after twice the time.
	slowAfter = time.Minute
)

var (
	errTimeout = errors.New("it ran longer than --exec-timeout")
	errStopped = errors.New("it was stopped with the reader")
	errEvicted = errors.New("it was stopped, since the reader's membership has ended")
)

// A Command runs for each message. Nothing of a message gets into its command line.
type Command struct {
	Line           string          // for the shell
	Stdout, Stderr io.Writer       // of the process
	Interrupted    context.Context // stops a process that is running; the context of Run lets it finish

	Timeout     time.Duration // ends an attempt, as a failure; 0 is never
	MaxAttempts int           // gives a message up after so many; 0 is never
	DeadLetter  string        // the topic for messages that are given up; empty for none
	Reply       bool          // the output for a request is its answer
	Tracer      Tracer        // gets a span for each attempt; may be nil
}

// start returns the process of an attempt, which waits for its release.
func (c *Command) start(sh *shell, m *api.Message, attempt int, traceparent string, stdout, stderr io.Writer) (*process, error) {
	input, closeInput, err := openPayload(m.Payload())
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
	// stop ends the command and all that it has started. The channel is closed when wait has returned.
	stop(exited <-chan struct{})
}

// supervise waits for the end of a command, and stops it when its time is up. One that was stopped has failed whatever its
// exit code is, since it may not have finished. It also stops the command when evicted is closed, which may be nil.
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

// settle returns the outcome of a command that has ended by itself.
func (c *Command) settle(p stoppable, exited <-chan struct{}, result error) error {
	if result == nil || errors.Is(result, exec.ErrWaitDelay) { // it may have left a process that holds its output
		return nil
	}
	// A service manager signals all processes of a service, and the command may be faster than the reader.
	if endedByStopSignal(result) {
		_ = sleep(c.Interrupted, FinishFor) // the next line asks
	}
	if c.Interrupted.Err() != nil {
		p.stop(exited)
	}
	return result
}
