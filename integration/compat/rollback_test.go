//go:build unix

package compat_test

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"testing"

	"hearsay/internal/testkit"
	"hearsay/peer/node"
)

// upgradeTurnsDataOn gives each machine a data folder when its peer is replaced. The resume file stays.
func upgradeTurnsDataOn(t *testing.T, old, current build) {
	mesh := newMesh(t, "")
	startMesh(t, mesh, old.peer)
	for _, m := range mesh {
		m.takeDown(t, mesh)
		m.flags = append(m.flags, "--data", m.dataFolder())
		m.bringBack(t, mesh, current.peer)
	}
	endTraffic(t, mesh)
}

// upgradeAndRollBack replaces peers with data folders one by one under traffic, and then puts the old ones back. Values are set,
// changed and deleted all along. No machine may miss or repeat a message, and all must agree on the values after each step.
func upgradeAndRollBack(t *testing.T, old, current build) {
	mesh := newMesh(t, "")
	for _, m := range mesh {
		// The folder keeps the position of standard output.
		resume := slices.Index(m.flags, "--resume")
		m.flags = slices.Replace(m.flags, resume, resume+2, "--data", m.dataFolder())
	}
	startMesh(t, mesh, old.peer)
	want := values{}
	want.set(t, mesh[0], "constant", "from before the upgrade")
	want.set(t, mesh[0], "step/0", "soon deleted")

	step := 0
	for _, program := range []string{current.peer, old.peer} {
		for _, m := range mesh {
			step++
			text := fmt.Sprint("step ", step)
			want.set(t, m, "last-words/"+m.name, text)
			want.await(t, mesh...)

			m.takeDown(t, mesh)
			other := m.others(mesh)[0]
			want.set(t, other, "changed", text+", while one is down")
			want.set(t, other, fmt.Sprint("step/", step-1), "") // the stopped peer has it on its disk
			m.bringBack(t, mesh, program)
			want.await(t, mesh...)

			want.set(t, m, "changed", text)
			want.set(t, m, fmt.Sprint("step/", step), "soon deleted")
			want.await(t, mesh...)
		}
	}
	endTraffic(t, mesh)

	// Each folder has it all, without a neighbor's help. Both releases have written to it, and both read it.
	for _, m := range mesh {
		m.stop(t)
	}
	for i, m := range mesh {
		m.start(t, []string{old.peer, current.peer}[i%2])
		want.await(t, m)
		m.wantAllMessagesOf(t, mesh)
		m.stop(t)
	}
}

func (m *machine) dataFolder() string { return filepath.Join(m.dir, "data") }

// wantAllMessagesOf reads the peer's history, which must have each message of each machine once, and no other.
func (m *machine) wantAllMessagesOf(t *testing.T, mesh []*machine) {
	due := map[string]bool{}
	for _, sender := range mesh {
		for number := range sender.sent.Load() {
			due[fmt.Sprint(sender.name, " ", number+1)] = true
		}
	}
	for _, message := range m.history(t, len(due)) {
		if !due[message.Text] {
			t.Fatalf("the history of %s has %q twice, or it was never sent", m.name, message.Text)
		}
		delete(due, message.Text)
	}
}

// values are the texts that a mesh should keep, by topic.
type values map[string]string

// set sets a value at a machine's peer, which may be starting. An empty text deletes it.
func (v values) set(t *testing.T, at *machine, topic, text string) {
	at.post(t, node.Post{Topic: topic, Keep: true, Text: []byte(text)})
	v[topic] = text
	if text == "" {
		delete(v, topic)
	}
}

// await waits until each machine has these values, and no others.
func (v values) await(t *testing.T, mesh ...*machine) {
	t.Helper()
	for _, m := range mesh {
		testkit.Succeeds(t, patience, m.name+" has the values", func() error {
			kept, err := m.client.Values(t.Context())
			if err != nil {
				return err
			}
			got := values{}
			for _, value := range kept {
				got[value.Topic] = value.Text
			}
			if !maps.Equal(got, v) {
				return fmt.Errorf("it has %q, want %q", got, v)
			}
			return nil
		})
	}
}
