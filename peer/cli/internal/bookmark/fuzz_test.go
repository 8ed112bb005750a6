package bookmark

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/log/position"
)

// A resume file gives an error, or a valid position that stands in it or in its sidecar. It never passes for a first run.
func FuzzResumeFile(f *testing.F) {
	now := time.Unix(1e9, 0)
	valid := position.Format(&position.Fields{Made: now, Since: now})
	later := position.Format(&position.Fields{Made: now.Add(time.Hour), Since: now})
	for _, text := range []string{valid + "\n", valid + " 10 20\n", valid[1:], "", "\x00\x00", "a: b"} {
		f.Add([]byte(text), []byte{})
		f.Add([]byte(text), encodeIdle(valid, later))
	}
	path := filepath.Join(f.TempDir(), "resume")
	f.Fuzz(func(t *testing.T, stored, idle []byte) {
		for name, data := range map[string][]byte{path: stored, path + idleSuffix: idle} {
			if err := os.WriteFile(name, data, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		file, err := OpenFile(path, io.Discard)
		if err != nil {
			return
		}
		defer file.Close()
		got, err := file.Start()
		if err != nil {
			return
		}
		if _, err := journal.ParsePosition(got); err != nil || got == "" {
			t.Fatalf("the run starts at %q: %v", got, err)
		}
		if !bytes.HasPrefix(stored, []byte(got)) && !bytes.Contains(idle, []byte(got)) {
			t.Fatalf("the run starts at %q, which is in no file", got)
		}
	})
}

// A checkpoint survives whatever an earlier write has left behind it in its slot. A change of one byte voids it.
func FuzzCheckpoint(f *testing.F) {
	f.Add(uint64(7), int64(100), []byte("9 12345\n"), uint8(3), byte(1))
	f.Fuzz(func(t *testing.T, serial uint64, length int64, left []byte, at uint8, flip byte) {
		want := checkpoint{serial: serial, position: "position", end: outputEnd{length: length}}
		line := want.encode()
		slot := append(line, left...)
		if got := decodeCheckpoint(slot); got != want {
			t.Fatalf("%+v returns as %+v", want, got)
		}
		slot[int(at)%len(line)] ^= max(flip, 1)
		if got := decodeCheckpoint(slot); got != (checkpoint{}) {
			t.Fatalf("the damaged slot %q is read as %+v", slot, got)
		}
	})
}
