package wire

import (
	"bytes"
	"fmt"
	"os"
	"testing"
)

// Peers of one protocol version work together, however old the programs are: what the first program of this version
// wrote, this one understands and writes likewise. A change that breaks this test needs a new Version and a recording
// of its own; then old and new peers refuse each other, and do not misunderstand each other.
func TestVersionIsKept(t *testing.T) {
	path := fmt.Sprintf("testdata/version-%d.txt", Version)
	recorded, err := os.ReadFile(path)
	if err != nil {
		t.Fatalf("version %d has no recording: write a session of all its frames, and an announcement, into %s", Version, path)
	}
	end := bytes.Index(recorded, []byte("HEARSAY "))
	for rest := recorded[:end]; len(rest) > 0; {
		var f Frame
		n, err := Decode(rest, &f)
		if n == 0 {
			t.Fatalf("%.100q is not understood any more: %v", rest, err)
		}
		if again := appendFrame(nil, &f); !bytes.Equal(again, rest[:n]) {
			t.Errorf("%q is written as %q now", rest[:n], again)
		}
		rest = rest[n:]
	}
	line := bytes.TrimSuffix(recorded[end:], []byte("\n"))
	if a, err := ParseAnnouncement(line); err != nil || string(AppendAnnouncement(nil, a)) != string(line) {
		t.Errorf("the announcement %q is not understood or not written any more (%v)", line, err)
	}
}
