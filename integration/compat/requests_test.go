//go:build unix

package compat_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"hearsay/internal/testkit"
)

// requestsCross has a peer and the commands of one release ask those of the other. Requests and answers are transient messages.
func requestsCross(t *testing.T, asks, answers build) {
	server := newMachine(t, "server", "none", "")
	server.start(t, answers.peer)
	client := newMachine(t, "client", "none", "")
	client.flags = append(client.flags, "--join", server.flags[slices.Index(server.flags, "--listen")+1])
	client.start(t, asks.peer)
	client.awaitLink(t)

	responder := command(answers.peer, "listen", "--via", server.apiAddr, "--topic", "shout", "--reply", "--exec", "tr a-z A-Z")
	must(t, responder.Start())
	context.AfterFunc(t.Context(), func() { _ = responder.Process.Kill() })
	t.Cleanup(func() { _ = responder.Wait() }) // with an error, since it was killed

	testkit.Succeeds(t, patience, "the other release answers", func() error {
		out, err := command(asks.peer, "ask", "--via", client.apiAddr, "--topic", "shout", "hello").CombinedOutput()
		if err != nil || !strings.Contains(string(out), "HELLO") {
			return fmt.Errorf("ask prints %q (%v)", out, err)
		}
		return nil
	})
}
