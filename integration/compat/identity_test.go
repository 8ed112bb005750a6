//go:build unix

package compat_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/segment"
	"hearsay/internal/core/wire"
	"hearsay/internal/testkit"
	"hearsay/peer/node"
)

// namesakesChangeRelease upgrades a site with three machines of one name, while a fourth machine is missing. Then one of
// the three goes back to the release, and is upgraded again. No peer may list a machine that runs as absent.
func namesakesChangeRelease(t *testing.T, old, current build) {
	office, boards := startNamesakes(t, old)
	till := newSaver(t, "till")
	till.join(office)
	till.start(t, old.peer)
	office.awaitValueOnDisk(t, "$hearsay/member/till")
	till.kill(t)
	for _, m := range slices.Concat(boards, []*machine{office}) {
		m.restartAs(t, current)
		m.awaitLink(t)
		office.awaitAbsent(t, "till missing")
	}
	till.start(t, current.peer)
	office.awaitAbsent(t)

	for _, m := range boards {
		m.kill(t)
		office.awaitAbsent(t, "pi missing")
		m.start(t, old.peer)
		office.awaitAbsent(t)
		m.awaitAbsent(t)
		m.restartAs(t, current)
		m.awaitLink(t)
		office.awaitAbsent(t)
	}
	office.awaitCompleteRead(t, current)
}

// namesakeRecordsOpen has a peer of one release miss two of three namesakes. With that folder, a peer of the other release
// must miss both, and one that returns under another name must take only its own record.
func namesakeRecordsOpen(t *testing.T, writer, reader build) {
	office, boards := startNamesakes(t, writer)
	testkit.Succeeds(t, patience, "each namesake has a record", func() error {
		records, err := office.client.Values(t.Context(), "$hearsay/member/pi", "$hearsay/namesake/pi/+")
		if err == nil && len(records) != len(boards) {
			err = fmt.Errorf("there are %d", len(records))
		}
		return err
	})
	boards[0].awaitValueOnDisk(t, `"addr":"`+boards[0].flags[slices.Index(boards[0].flags, "--listen")+1]) // without its own record, it would be a copy
	boards[0].kill(t)
	boards[1].kill(t)
	office.restartAs(t, reader)
	office.awaitAbsent(t, "pi missing", "pi missing")
	boards[0].rename("till")
	boards[0].start(t, reader.peer)
	office.awaitAbsent(t, "pi missing")
}

// aMarkedMachineIsRenamed has a peer of the release mark the record of today's peer, which drops the folder's ID.
func aMarkedMachineIsRenamed(t *testing.T, old, current build) {
	renameAfterKill(t, old, current, current)
}

// aRenamedFolderOpens starts today's peer under a new name, with a folder in which the release has listed the old name.
func aRenamedFolderOpens(t *testing.T, old, current build) { renameAfterKill(t, old, old, current) }

func renameAfterKill(t *testing.T, atOffice, before, after build) {
	office := newSaver(t, "office")
	office.start(t, atOffice.peer)
	board := newSaver(t, "pi")
	board.join(office)
	board.start(t, before.peer)
	board.awaitValueOnDisk(t, "$hearsay/member/pi")
	office.awaitValueOnDisk(t, "$hearsay/member/pi")
	board.kill(t)
	office.awaitMissing(t, "pi")
	board.rename("till")
	board.start(t, after.peer)
	office.awaitAbsent(t)
	office.awaitCompleteRead(t, atOffice)
}

// notesOpen has a peer of one release save the notes boot, estimated and folder. A peer of the other must carry them over.
func notesOpen(t *testing.T, writer, reader build) {
	m := newLoneMachine(t)
	before := m.runForNotes(t, writer)
	after := m.runForNotes(t, reader)
	for _, kind := range []wire.NoteKind{"boot", "estimated", "folder"} {
		if after[kind].Subject != before[kind].Subject {
			t.Errorf("the note %s is %+v, and was %+v", kind, after[kind], before[kind])
		}
	}
	if after["folder"].Subject == 0 {
		t.Errorf("the folder has no ID: %+v", after)
	}
	// A peer that could not read the note boot would have to estimate the downtime.
	if _, estimated := after["estimated"]; estimated && after["boot"].Subject != 0 {
		t.Errorf("the downtime counts as estimated: %+v", after)
	}
}

// laterNotesAreHarmless takes a folder from the release to today and back, twice. The release ignores today's notes and
// drops them, so today's peer must count the downtime as estimated, and remember that.
func laterNotesAreHarmless(t *testing.T, old, current build) {
	m := newLoneMachine(t)
	runs := []build{old, current, old, current, current}
	for i, b := range runs {
		notes := m.runForNotes(t, b)
		_, estimated := notes["estimated"]
		if b == current && (notes["folder"].Subject == 0 || notes["boot"].Subject != 0 && !estimated) {
			t.Errorf("run %d has saved %+v", i+1, notes)
		}
	}
	m.start(t, old.peer)
	m.awaitAnswer(t)
	m.history(t, len(runs))
}

// runForNotes runs the machine's peer for one message, and returns the last notes in its folder.
func (m *machine) runForNotes(t *testing.T, b build) map[wire.NoteKind]wire.Note {
	t.Helper()
	m.start(t, b.peer)
	m.post(t, node.Post{Text: []byte("a run"), Copies: 1})
	m.stop(t)
	notes := map[wire.NoteKind]wire.Note{}
	_, err := segment.ReadFolder(readOnlyDisk{path: m.dataFolder()}, func(_ string, r *segment.Record) {
		if !r.Note {
			return
		}
		clear(notes)
		for body := r.Body; len(body) > 0; {
			var f wire.Frame
			size, err := wire.Decode(body, &f)
			if size == 0 || err != nil {
				t.Fatalf("the notes end with %q (%v)", body, err)
			}
			body = body[size:]
			note, _ := f.Note()
			notes[note.Kind] = note
		}
	})
	must(t, err)
	return notes
}

// readOnlyDisk has the methods of a segment.Disk that segment.ReadFolder calls.
type readOnlyDisk struct {
	segment.Disk
	path string
}

func (d readOnlyDisk) List() (files []segment.File, err error) {
	entries, err := os.ReadDir(d.path)
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil && info.Mode().IsRegular() {
			files = append(files, segment.File{Name: entry.Name(), Size: info.Size()})
		}
	}
	return files, err
}

func (d readOnlyDisk) ReadAt(name string, p []byte, offset int64) (int, error) {
	file, err := os.Open(filepath.Join(d.path, name))
	if err != nil {
		return 0, err
	}
	defer func() { _ = file.Close() }()
	return file.ReadAt(p, offset)
}

// startNamesakes starts an office, and three machines that are all called pi.
func startNamesakes(t *testing.T, b build) (office *machine, boards []*machine) {
	office = newSaver(t, "office")
	office.start(t, b.peer)
	for range 3 {
		m := newSaver(t, "pi")
		m.join(office)
		m.start(t, b.peer)
		m.awaitLink(t)
		boards = append(boards, m)
	}
	return office, boards
}

func (m *machine) rename(name string) {
	m.name = name
	m.flags[slices.Index(m.flags, "--name")+1] = name
}

// awaitAbsent waits until the peer's list of absent machines has been the wanted one for a second.
func (m *machine) awaitAbsent(t *testing.T, want ...string) {
	t.Helper()
	testkit.Succeeds(t, patience, fmt.Sprintf("%s lists %q", m.name, want), func() error {
		for range 2 {
			list, err := m.client.Members(t.Context(), time.Second)
			if err != nil {
				return err
			}
			var got []string
			for _, missing := range list.Missing {
				got = append(got, missing.Name+" missing")
			}
			for _, stopped := range list.Stopped {
				got = append(got, stopped.Name+" stopped")
			}
			if !slices.Equal(got, want) {
				return fmt.Errorf("it lists %q", got)
			}
		}
		return nil
	})
}
