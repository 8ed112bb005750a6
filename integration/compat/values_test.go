//go:build unix

package compat_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/testkit"
	"hearsay/peer/node"
)

// shortRetain is so short that values soon have no message, and only tables carry them.
const shortRetain = 2 * time.Second

// valuesCross has values go from peer to peer of one release, through one of the other. The ends never run at the same time.
func valuesCross(t *testing.T, ends, middle build) {
	hub := newMachine(t, "middle", "none", "")
	hub.flags = append(hub.flags, "--retain", shortRetain.String())
	addr := hub.flags[slices.Index(hub.flags, "--listen")+1]
	newEnd := func(name string) *machine {
		m := newMachine(t, name, "none", "")
		m.flags = append(m.flags, "--retain", shortRetain.String(), "--join", addr)
		m.start(t, ends.peer)
		m.awaitLink(t)
		return m
	}
	hub.start(t, middle.peer)
	left := newEnd("left")
	want := values{}
	for _, topic := range []string{"stays", "changes", "goes"} {
		want.set(t, left, topic, "of the left")
	}
	want.set(t, hub, "middle", "of the middle")
	want.await(t, left, hub)
	left.stop(t)

	time.Sleep(2 * shortRetain) // those messages expire
	right := newEnd("right")
	want.await(t, right)
	want.set(t, right, "changes", "of the right")
	want.set(t, right, "goes", "")
	want.await(t, right, hub)
	right.stop(t)

	time.Sleep(2 * shortRetain)
	want.await(t, newEnd("last"), hub)
}

// valuesOutliveTheLogs upgrades a mesh whose logs soon have no value, so that its peers must compare their tables.
func valuesOutliveTheLogs(t *testing.T, old, current build) {
	mesh := newMesh(t, "")[:3]
	for _, m := range mesh {
		m.flags = append(m.flags, "--data", m.dataFolder(), "--retain", shortRetain.String())
		m.start(t, old.peer)
	}
	for _, m := range mesh {
		m.awaitLink(t)
	}
	want := values{}
	for _, m := range mesh {
		want.set(t, m, m.name+"/before", "stays")
		want.set(t, m, "doomed", m.name)
		want.await(t, mesh...)
		m.stop(t)
		want.set(t, m.others(mesh)[0], m.name+"/during", "stays")
		want.set(t, m.others(mesh)[0], "doomed", "")
		m.start(t, current.peer)
		m.awaitLink(t)
		want.await(t, mesh...)
	}
	for _, m := range mesh {
		testkit.Succeeds(t, patience, "the log of "+m.name+" is empty", func() error {
			if retained := m.status(t).Messages.Retained; retained > 0 {
				return fmt.Errorf("it has %d messages", retained)
			}
			return nil
		})
	}
	want.await(t, mesh...)
}

// copiesOfValuesOpen has release 0.11.0 run beside a peer of 0.3.0, for which values are published again before they expire. Both
// logs then hold such copies. From each folder, today's peer must have the values, and must show a reader none of them twice.
func copiesOfValuesOpen(t *testing.T, b builds) {
	elder := newSaver(t, "elder")
	elder.flags = append(elder.flags, "--retain", shortRetain.String())
	elder.start(t, b.old.peer)
	keeper := newSaver(t, "keeper")
	keeper.join(elder)
	keeper.start(t, b.stone.peer)
	keeper.awaitLink(t)
	want := values{}
	want.set(t, elder, "of/elder", "stays")
	want.set(t, keeper, "of/keeper", "stays")
	want.await(t, elder, keeper)
	testkit.Succeeds(t, patience, "the values are copied several times", func() error {
		if retained := keeper.status(t).Messages.Retained; retained < 4*len(want) {
			return fmt.Errorf("the log has %d messages", retained)
		}
		return nil
	})
	elder.stop(t)
	keeper.stop(t)

	for _, m := range []*machine{elder, keeper} {
		output(t, b.current.peer, "data", "check", m.dataFolder()) // it exits with 1 for damage
		m.start(t, b.current.peer)
		want.await(t, m)
		m.stop(t)
	}
	keeper.start(t, b.current.peer)
	keeper.awaitAnswer(t)
	history := newReader(t, keeper, "of/#").read(t, b.current, "--history", "--until", "now", "--allow-alone")
	if got := slices.Sorted(strings.Lines(history)); !slices.Equal(got, []string{"elder [of/elder]: stays\n", "keeper [of/keeper]: stays\n"}) {
		t.Errorf("the history is %q", history)
	}
}

// valuesMoveToTheirFiles has today's peer run once on an old folder. It then needs the old segments no more.
func valuesMoveToTheirFiles(t *testing.T, old, current build) {
	m := newLoneMachine(t)
	want := values{}
	m.start(t, old.peer)
	for i := range 50 {
		want.set(t, m, fmt.Sprint("v/", i%20), fmt.Sprint(i))
	}
	want.set(t, m, "v/0", "")
	m.stop(t)
	for range 2 {
		m.start(t, current.peer)
		want.await(t, m)
		if got := m.status(t).Values.Deletions; got != 1 {
			t.Errorf("it remembers %d deletions", got)
		}
		m.stop(t)
		output(t, current.peer, "data", "check", m.dataFolder()) // it exits with 1 for damage
		m.deleteLog(t)
	}
}

// valueFilesOpen has a peer of one release save values. One of the other must have them from DIR/values alone.
func valueFilesOpen(t *testing.T, writer, reader build) {
	m := newLoneMachine(t)
	want := values{}
	m.start(t, writer.peer)
	for i := range 50 {
		want.set(t, m, fmt.Sprint("v/", i%20), fmt.Sprint(i))
	}
	want.set(t, m, "v/0", "")
	m.stop(t)
	m.deleteLog(t)

	m.start(t, reader.peer)
	want.await(t, m)
	if got := m.status(t).Values.Deletions; got != 1 {
		t.Errorf("it remembers %d deletions, want 1", got)
	}
}

// deleteLog deletes the segments and their marker, as a peer would after a minute.
func (m *machine) deleteLog(t *testing.T) {
	paths, err := filepath.Glob(filepath.Join(m.dataFolder(), "*seg*"))
	must(t, err)
	for _, path := range paths {
		must(t, os.Remove(path))
	}
}

// peerStatus is the part of a status that these tests need.
type peerStatus struct {
	Messages struct{ Retained int }
	Values   node.ValueStatus
	Bridge   node.BridgeStatus
	Warnings []node.Warning
}

func (m *machine) status(t *testing.T) (status peerStatus) {
	answer, err := m.client.Status(t.Context())
	must(t, err)
	must(t, json.Unmarshal(answer, &status))
	return status
}
