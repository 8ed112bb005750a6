package powercut_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"hearsay/internal/testkit"
)

const (
	blockSize = 4096
	// syncsToPad is more small syncs than a peer needs to pad its segment.
	syncsToPad = 20
)

// newestSegment returns the path and the content of the machine's newest segment.
func (m *machine) newestSegment() (path string, content []byte) {
	paths, err := filepath.Glob(m.path("data/*.seg"))
	must(m.t, err)
	path = paths[len(paths)-1]
	content, err = os.ReadFile(path)
	must(m.t, err)
	return path, content
}

func (s *sender) sendSynced(count int) {
	for range count {
		must(s.t, s.sendNext())
	}
}

// cutOutOfOrder cuts the power when a later block of unsynced messages has reached the disk, and the earlier blocks have not. It
// reports whether that has worked: the peer syncs within a second, and the kernel may write blocks of its own accord.
func (m *machine) cutOutOfOrder(first, last string) (real bool) {
	for _, text := range []string{first + strings.Repeat(".", 4*blockSize), last} {
		_, err := m.call("POST", "/publish?topic=unsynced&copies=0", "", text)
		must(m.t, err)
	}
	testkit.Succeeds(m.t, patience, "the messages are written", func() error {
		if _, content := m.newestSegment(); !bytes.Contains(content, []byte(last)) {
			return fmt.Errorf("the segment lacks %q", last)
		}
		return nil
	})
	m.kill()

	path, content := m.newestSegment()
	file, err := os.Open(path)
	must(m.t, err)
	from := int64(bytes.Index(content, []byte(last)) - blockSize)
	must(m.t, unix.SyncFileRange(int(file.Fd()), from, 0, unix.SYNC_FILE_RANGE_WRITE_AND_WAIT))
	must(m.t, file.Close())
	must(m.t, m.disk.LosePower())
	_, content = m.newestSegment()
	return !bytes.Contains(content, []byte(first)) && bytes.Contains(content, []byte(last))
}

func TestBlocksOutOfOrderAreNeitherDamageNorMessages(t *testing.T) {
	program := peerProgram(t)
	m := newMachine(t, program, "a")
	s := &sender{machine: m, id: "s"}
	var last string
	for round, began := 0, time.Now(); ; round++ {
		if time.Since(began) > patience {
			t.Fatal("no cut leaves blocks out of order, so they prove nothing")
		}
		m.start("--quiet")
		s.sendSynced(syncsToPad)
		last = fmt.Sprint("last unsynced ", round)
		if m.cutOutOfOrder(fmt.Sprint("first unsynced ", round), last) {
			break
		}
	}
	for range 2 { // the second time, a later segment says how much of the padded one was synced
		wantSaved(t, s)
		run(t, program, "data", "check", m.path("data"))
		if strings.Contains(run(t, program, "data", "dump", m.path("data")), last) {
			t.Error("a message behind the hole is read")
		}
		m.start("--quiet")
		s.sendSynced(syncsToPad)
		m.kill()
		must(t, m.disk.LosePower())
	}
	if strings.Contains(m.logged(), "disk-damaged") {
		t.Error("the peer has logged damage")
	}

	// Damage to the last synced message is still found.
	path, content := m.newestSegment()
	content[bytes.LastIndex(content, fmt.Append(nil, s.id, " ", s.acknowledged.Load()))] ^= 1
	must(t, os.WriteFile(path, content, 0o600))
	m.start("--quiet")
	if !strings.Contains(m.logged(), "disk-damaged") {
		t.Error("the peer has logged no damage after a bit was flipped")
	}
}

func TestADiskThatFillsUpUnderSmallSyncsLosesNothing(t *testing.T) {
	program := peerProgram(t)
	m := newMachine(t, program, "a")
	s := &sender{machine: m, id: strings.Repeat("s", 100)}
	m.start("--quiet")
	s.sendSynced(syncsToPad)
	must(t, m.disk.Fill())
	err := s.sendNext()
	for err == nil {
		err = s.sendNext()
	}
	if !strings.Contains(err.Error(), "no space left") {
		t.Errorf("the error is %v", err)
	}
	m.kill()
	must(t, m.disk.LosePower())
	wantSaved(t, s)
	run(t, program, "data", "check", m.path("data"))
}
