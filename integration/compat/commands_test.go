//go:build unix

package compat_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"hearsay/internal/testkit"
)

// commandsFindPeersOfTheOtherRelease runs the commands of each release against the only peer, which is of the other one.
func commandsFindPeersOfTheOtherRelease(t *testing.T, old, current build) {
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir())
	t.Setenv("TMPDIR", t.TempDir())
	run := func(program, input string, args ...string) string {
		cmd := command(program, args...)
		cmd.Stdin = strings.NewReader(input)
		out, _ := cmd.CombinedOutput() // the text tells
		return string(out)
	}
	sendLines := func(program, peer string) {
		testkit.Succeeds(t, patience, "the lines are sent through "+peer, func() error {
			if out := run(program, "one\ntwo\n", "send", "--via", peer, "--lines"); out != "2 sent\n" {
				return fmt.Errorf("it prints %q", out)
			}
			return nil
		})
	}
	start := func(program, name string) {
		m := newMachine(t, name, "none", "")
		m.start(t, program)
	}
	start(current.peer, "new")
	sendLines(old.peer, "new")

	start(old.peer, "old")
	sendLines(current.peer, "old")
	for _, args := range [][]string{{"send", "--topic", "a", "x"}, {"get", "a"}, {"listen", "--topic", "a"}} {
		if out := run(current.peer, "", append(args, "--via", "old")...); !strings.Contains(out, "earlier release") {
			t.Errorf("%v at an old peer: %s", args, out)
		}
	}
	var printed bytes.Buffer
	listen := command(current.peer, "listen", "--via", "old", "--count", "1")
	listen.Stdout = &printed
	must(t, listen.Start())
	defer func() { _ = listen.Process.Kill() }()
	ended := make(chan error, 1)
	go func() { ended <- listen.Wait() }()
	testkit.Succeeds(t, patience, "listen reads from an old peer", func() error {
		if out := run(current.peer, "", "send", "--via", "old", "hello"); len(ended) == 0 {
			return fmt.Errorf("send prints %q, and listen waits", out)
		}
		return nil
	})
	if err := <-ended; err != nil || printed.String() != "old: hello\n" {
		t.Errorf("listen prints %q (%v)", printed.String(), err)
	}
}
