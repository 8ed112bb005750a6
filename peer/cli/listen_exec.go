package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"hearsay/peer/api"
)

const (
	// The pause after a command has failed doubles from the first to the longest: quick after a hiccup, and two lines of log
	// a minute while something is broken.
	retryFirst   = 250 * time.Millisecond
	retryLongest = 30 * time.Second
	// finishFor is how long a command may go on after Ctrl+C, so that a short one is neither cut nor repeated.
	finishFor = time.Second
	// stopFor is how long a command may take to end after SIGTERM, before it is killed.
	stopFor = 5 * time.Second
	// headerPrefix begins the name of each variable that holds a header.
	headerPrefix = "HEARSAY_HEADER_"
)

// command is that of --exec. Nothing of a message gets into its command line.
type command struct {
	line        string
	streams     *streams
	interrupted context.Context // stops a command that is running
	log         *slog.Logger
}

// runUntilDone runs the command for a message until it succeeds, or ctx ends.
func (c *command) runUntilDone(ctx context.Context, m *api.Message) error {
	pause := retryFirst
	for attempt := 1; ; attempt++ {
		err := c.run(m, attempt)
		if err == nil {
			return nil
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		c.log.Warn("the command failed; it is retried, and later messages wait", "id", m.ID, "topic", m.Topic, "attempt", attempt, "err", err, "retry_in", pause)
		if err := sleep(ctx, pause); err != nil {
			return err
		}
		pause = min(2*pause, retryLongest)
	}
}

func (c *command) run(m *api.Message, attempt int) error {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	defer context.AfterFunc(c.interrupted, func() { time.AfterFunc(finishFor, cancel) })()
	cmd := shellCommand(ctx, c.line)
	cmd.Env = environment(os.Environ(), m, attempt)
	cmd.Stdin = bytes.NewReader(m.Payload())
	cmd.Stdout = c.streams.out
	cmd.Stderr = c.streams.err
	cmd.WaitDelay = stopFor
	err := cmd.Run()
	if errors.Is(err, exec.ErrWaitDelay) { // it has succeeded, and left a process that holds its input
		return nil
	}
	// One that was told to stop has an error whatever its exit code is. It may not have finished, so the next run repeats it.
	if err != nil && c.interrupted.Err() != nil {
		killChildren(cmd)
	}
	return err
}

// environment returns the variables of a command. Each is set for every message, so that none is inherited from an outer
// `peer listen`.
func environment(inherited []string, m *api.Message, attempt int) []string {
	env := slices.DeleteFunc(inherited, func(v string) bool { return strings.HasPrefix(v, headerPrefix) })
	set := func(name, value string) { env = append(env, name+"="+value) } // the last one of a name counts
	flag := func(name string, on bool) {
		if on {
			set(name, "1")
		} else {
			set(name, "")
		}
	}
	set("HEARSAY_ID", m.ID)
	set("HEARSAY_TOPIC", m.Topic)
	set("HEARSAY_NAME", m.Name)
	set("HEARSAY_ORIGIN", m.Origin)
	set("HEARSAY_TIME", m.Time)
	set("HEARSAY_TRACE_ID", m.TraceID)
	set("HEARSAY_MISSED", strconv.FormatUint(m.Missed, 10))
	set("HEARSAY_ATTEMPT", strconv.Itoa(attempt))
	flag("HEARSAY_GAP", m.Gap)
	flag("HEARSAY_KEPT", m.Kept)
	flag("HEARSAY_CURRENT", m.Current)
	headers, _ := json.Marshal(m.Headers) // strings cannot fail
	set("HEARSAY_HEADERS", string(headers))
	for _, h := range m.AllHeaders() {
		set(headerPrefix+strings.Map(variableRune, h.Key), h.Value)
	}
	return env
}

// variableRune maps a character of a header's key to one that a variable's name may have.
func variableRune(r rune) rune {
	switch {
	case 'a' <= r && r <= 'z':
		return r - 'a' + 'A'
	case 'A' <= r && r <= 'Z', '0' <= r && r <= '9':
		return r
	}
	return '_'
}
