package manual

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"hearsay/internal/testkit"
)

// Do runs a block, checks what the comment before it expects, and returns its output.
func (term *Terminal) Do(t *testing.T, step Step) string {
	t.Helper()
	begun := time.Now()
	var out string
	var err error
	switch step.Kind {
	case keepsRunning:
		out = term.keepRunning(t, step).Output()
	case printsSoon:
		testkit.Succeeds(t, patience, step.Where(), func() error {
			out, err = term.Run(t, step, step.Text)
			return err
		})
	case delivers:
		out, err = term.Run(t, step, "")
		require.NoError(t, err, step.Where())
		hasText := func(j *Job) bool { return j.Printed(step.Text) == nil }
		what := fmt.Sprintf("%s: a running command prints %q", step.Where(), step.Text)
		testkit.Eventually(t, patience, what, func() bool { return slices.ContainsFunc(term.running, hasText) })
	case eachInATerminal:
		out = term.doEach(t, step)
	default:
		out, err = term.Run(t, step, step.Text)
		require.NoError(t, err, step.Where())
	}
	t.Logf("%s, %.1f s\n%s\n%s", step.Where(), time.Since(begun).Seconds(), step.Script, out)
	return out
}

// keepRunning starts a block, and waits until it has printed the step's text.
func (term *Terminal) keepRunning(t *testing.T, step Step) *Job {
	t.Helper()
	j := term.Start(t.Context(), t, step)
	term.running = append(term.running, j)
	testkit.Succeeds(t, BlockTimeout, step.Where(), func() error {
		term.WantRunning(t)
		return j.Printed(step.Text)
	})
	return j
}

// doEach runs a block whose first line installs the programs, and whose last line sends a message.
// The lines between them keep running, and the last of those must print the step's text.
// Earlier commands are ended first, since their peers would be found too.
func (term *Terminal) doEach(t *testing.T, step Step) string {
	t.Helper()
	var lines []Step
	for script := range strings.Lines(step.Script) {
		lines = append(lines, Step{Page: step.Page, Line: step.Line + len(lines), Script: script})
	}
	require.GreaterOrEqual(t, len(lines), 3, step.Where())
	install := lines[0]
	programs := lines[1 : len(lines)-1]
	send := lines[len(lines)-1]

	term.endRunning()
	term.Do(t, install)
	var reader *Job
	for _, program := range programs {
		reader = term.keepRunning(t, program)
		// A person types the next line when the peer has started.
		testkit.Succeeds(t, patience, program.Where(), func() error {
			_, err := term.Run(t, Step{Script: "hearsay status\n"}, "")
			return err
		})
	}
	// A reader does not say when it has subscribed, so the message is sent until it arrives.
	testkit.Succeeds(t, patience, send.Where(), func() error {
		_, err := term.Run(t, send, "")
		require.NoError(t, err, send.Where())
		return reader.Printed(step.Text)
	})
	return reader.Output()
}

func (term *Terminal) endRunning() {
	for _, j := range term.running {
		j.interrupt()
		<-j.done
	}
	term.running = nil
}

// WantRunning fails the test if a block that should keep running has ended.
func (term *Terminal) WantRunning(t *testing.T) {
	t.Helper()
	for _, j := range term.running {
		if j.Ended() {
			t.Fatalf("a command that should keep running has ended with code %d:\n%s", j.code, j.Output())
		}
	}
}
