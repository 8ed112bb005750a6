package disk

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestOnlyWholePiecesGoAheadOfTheSyncAndEachOnce(t *testing.T) {
	const unit = writebackUnit
	var w writeback
	for _, step := range []struct{ appended, offset, size int }{
		{100, 0, 0}, {unit - 101, 0, 0}, {1, 0, unit}, {unit / 2, unit, 0}, {3 * unit, unit, 3 * unit}, {unit / 2, 4 * unit, unit},
	} {
		if offset, size := w.grow(step.appended); offset != int64(step.offset) || size != int64(step.size) {
			t.Fatalf("at a size of %d, %d bytes from %d are due; want %d from %d", w.size, size, offset, step.size, step.offset)
		}
	}
}

func TestAFileThatGoesAheadOfItsSyncIsWhole(t *testing.T) {
	dir := t.TempDir()
	f, err := Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	piece := bytes.Repeat([]byte("abc"), writebackUnit/2)
	for _, name := range []string{"first", "second"} {
		if err := errors.Join(f.Create(name), f.Append(name, piece), f.Append(name, piece), f.Sync(name)); err != nil {
			t.Fatal(err)
		}
		if f.ahead.started != 3*writebackUnit {
			t.Errorf("%d bytes of %s went ahead, want all %d", f.ahead.started, name, 3*writebackUnit)
		}
		if got, err := os.ReadFile(filepath.Join(dir, name)); err != nil || !bytes.Equal(got, bytes.Repeat(piece, 2)) {
			t.Errorf("%s has %d bytes that differ from those written (%v)", name, len(got), err)
		}
	}
}
