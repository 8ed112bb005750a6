//go:build unix

package compat_test

import (
	"fmt"
	"testing"
	"time"

	"hearsay/internal/nightly"
	"hearsay/internal/testkit"
	"hearsay/peer/node"
)

// aRollbackKeepsTheNewest gives an earlier release a folder beyond its default. Within its first minute it deletes nothing.
// The nightly tier waits for that minute too.
func aRollbackKeepsTheNewest(t *testing.T, old, current build) {
	const count, size = 1500, 60_000
	const fit = 64 << 20 / size
	m := newMachine(t, "lone", "none", "")
	m.flags = append(m.flags, "--data", m.dataFolder())
	want := values{}
	m.start(t, current.peer)
	want.await(t, m)
	want.set(t, m, "oldest", "stays")

	for range count {
		m.post(t, node.Post{Text: make([]byte, size)})
	}
	m.post(t, node.Post{Topic: "newest", Text: []byte("stays")})
	restartAs := func(t *testing.T, b build, least, most int) {
		m.stop(t)
		m.start(t, b.peer)
		want.await(t, m)
		if kept := m.status(t).Messages.Retained; kept < least || kept > most {
			t.Fatalf("%d messages are kept, want %d to %d", kept, least, most)
		}
	}
	restartAs(t, old, fit*9/10, fit)
	restartAs(t, current, count+2, count+2)

	t.Run("after a minute", func(t *testing.T) {
		nightly.Only(t)
		restartAs(t, old, fit*9/10, fit)
		time.Sleep(65 * time.Second)
		restartAs(t, current, fit*9/10, count*9/10)
		if got := newReader(t, m, "newest", "--history").read(t, current, "--until", "now"); got != "lone [newest]: stays\n" {
			t.Errorf("the history has %q", got)
		}
	})
}

// valuesFitAnOldPeer sees a peer with a folder refuse what its neighbor of an earlier release could not hold.
func valuesFitAnOldPeer(t *testing.T, old, current build) {
	mesh := newMesh(t, "")
	m := mesh[0]
	m.flags = append(m.flags, "--data", m.dataFolder())
	m.start(t, current.peer)
	mesh[1].start(t, old.peer)
	m.awaitLink(t)
	awaitLimit := func(want int) {
		testkit.Succeeds(t, patience, "the limit of values follows the mesh", func() error {
			if got := m.status(t).Values.Limit; got != want {
				return fmt.Errorf("it is %d, want %d", got, want)
			}
			return nil
		})
	}
	awaitLimit(30 << 20)
	mesh[1].stop(t)
	awaitLimit(64 << 20)
}
