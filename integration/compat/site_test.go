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

// upgradeThroughTheStone upgrades a keyed mesh under traffic, first to release 0.11.0 and then to today. One machine is off all that
// time, so today's peer reads the resume file of the old one there. Each machine gets its data folder with today's peer.
func upgradeThroughTheStone(t *testing.T, b builds) {
	mesh := newMesh(t, newKeyFile(t, b.old))
	startMesh(t, mesh, b.old.peer)
	sleeper, awake := mesh[0], mesh[1:]
	sleeper.takeDown(t, mesh)
	for _, m := range awake {
		m.takeDown(t, awake)
		m.bringBack(t, awake, b.stone.peer)
	}
	for _, m := range awake {
		m.takeDown(t, awake)
		m.flags = append(m.flags, "--data", m.dataFolder())
		m.bringBack(t, awake, b.current.peer)
	}
	sleeper.flags = append(sleeper.flags, "--data", sleeper.dataFolder())
	sleeper.readOutput(t)
	sleeper.runs = newRunOrder()
	sleeper.bringBack(t, mesh, b.current.peer)
	endTraffic(t, mesh)
}

// upgradeWithAllStopped stops all peers of an old mesh, and starts today's with their folders. The first machine to stop has missed
// messages and values by then. No machine may miss or repeat a message, and all must agree on the values.
func upgradeWithAllStopped(t *testing.T, old, current build) {
	mesh := newMeshWithFolders(t)
	startMesh(t, mesh, old.peer)
	want := values{}
	for _, topic := range []string{"constant", "changed", "deleted"} {
		want.set(t, mesh[0], topic, "from before the upgrade")
	}
	want.await(t, mesh...)
	mesh[0].takeDown(t, mesh)
	want.set(t, mesh[1], "changed", "while one is down")
	want.set(t, mesh[1], "deleted", "")
	want.await(t, mesh[1:]...)
	for _, m := range mesh[1:] {
		m.stop(t)
	}

	startMesh(t, mesh, current.peer)
	want.await(t, mesh...)
	endTraffic(t, mesh)
	wantWholeFolders(t, mesh, current, want)
}

// rollingUpgradeWithFolders replaces peers with data folders one by one under traffic. Values are set, changed and deleted all
// along. No machine may miss or repeat a message, and all must agree on the values after each step.
func rollingUpgradeWithFolders(t *testing.T, old, current build) {
	mesh := newMeshWithFolders(t)
	startMesh(t, mesh, old.peer)
	want := values{}
	want.set(t, mesh[0], "constant", "from before the upgrade")
	want.set(t, mesh[0], "step/0", "soon deleted")

	for step, m := range mesh {
		text := fmt.Sprint("step ", step)
		want.set(t, m, "last-words/"+m.name, text)
		want.await(t, mesh...)

		m.takeDown(t, mesh)
		other := m.others(mesh)[0]
		want.set(t, other, "changed", text+", while one is down")
		want.set(t, other, fmt.Sprint("step/", step), "") // the stopped peer has it on its disk
		m.bringBack(t, mesh, current.peer)
		want.await(t, mesh...)

		want.set(t, m, "changed", text)
		want.set(t, m, fmt.Sprint("step/", step+1), "soon deleted")
		want.await(t, mesh...)
	}
	endTraffic(t, mesh)
	wantWholeFolders(t, mesh, current, want)
}

// newMeshWithFolders returns machines whose data folders keep the position of standard output.
func newMeshWithFolders(t *testing.T) []*machine {
	mesh := newMesh(t, "")
	for _, m := range mesh {
		resume := slices.Index(m.flags, "--resume")
		m.flags = slices.Replace(m.flags, resume, resume+2, "--data", m.dataFolder())
	}
	return mesh
}

// wantWholeFolders stops the mesh. Each folder must then have all messages and values, without a neighbor's help.
func wantWholeFolders(t *testing.T, mesh []*machine, current build, want values) {
	for _, m := range mesh {
		m.stop(t)
	}
	for _, m := range mesh {
		m.start(t, current.peer)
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
