package sim

import (
	"bytes"
	"fmt"
	"slices"

	files "hearsay/internal/core/segment"
)

// With Config.Padding, a saver overwrites the end of its open segment. No file system orders such writes, so after a power cut
// each overwritten sector may have any content that it has had since the last sync.

// fileBlock is the unit in which a file system allocates space.
const fileBlock = 4096

// padded describes the padding at the end of a file. The zero value is for a file that has none.
type padded struct {
	size      int         // How many of the file's last bytes are padding.
	syncedEnd int         // The file's size at its last sync, with the padding.
	undo      []overwrite // The overwrites since the last sync, oldest first.
	trimmed   []byte      // The padding that was removed since the last sync.
}

// overwrite is what a range of a file contained before a write.
type overwrite struct {
	at     int
	before []byte
}

// overwritePadding writes the start of p over the padding, and returns the part of p that lies beyond the end of the file.
func (f *file) overwritePadding(p []byte) (rest []byte) {
	n := min(len(p), f.padded.size)
	if n > 0 {
		at := len(f.bytes) - f.padded.size
		f.padded.undo = append(f.padded.undo, overwrite{at, slices.Clone(f.bytes[at : at+n])})
		f.padded.size -= copy(f.bytes[at:], p[:n])
	}
	return p[n:]
}

// AppendPadded writes as much of p and the padding as fits on the disk.
func (d *disk) AppendPadded(name string, p, padding []byte) error {
	f := d.find(name)
	if f == nil {
		return nil // Data for a deleted file is lost without an error.
	}
	end := len(f.bytes) - f.padded.size + len(p)
	err := d.Append(name, slices.Concat(p, padding))
	f.padded.size = max(len(f.bytes)-end, 0)
	return err
}

// Trim removes the padding. A power cut may restore it.
func (d *disk) Trim(name string) error {
	if f := d.find(name); f != nil {
		end := len(f.bytes) - f.padded.size
		d.room += f.padded.size
		f.padded = padded{trimmed: slices.Clone(f.bytes[end:])}
		f.bytes = f.bytes[:end]
	}
	return nil
}

// tearPadding randomly decides which changes to the synced padding of f survive a power cut. It leaves the bytes beyond that
// padding to the method tear.
func (d *disk) tearPadding(f *file) {
	p := f.padded
	f.padded = padded{}
	if len(p.trimmed) > 0 && d.rng.IntN(2) == 0 {
		if d.rng.IntN(2) == 0 { // The last block was written after the file system had zeroed its rest.
			clear(p.trimmed[:min(len(p.trimmed), -len(f.bytes)&(fileBlock-1))])
		}
		f.bytes = append(f.bytes, p.trimmed...)
		f.synced = len(f.bytes)
	}
	if p.syncedEnd <= f.synced {
		return
	}
	stale := false
	for from := f.synced / sector * sector; from < p.syncedEnd; from += sector {
		content := f.bytes[from:min(from+sector, p.syncedEnd)]
		latest := slices.Clone(content)
		restore(content, from, p.undo)
		synced := slices.Clone(content)
		copy(content, latest)
		restore(content, from, p.undo[d.rng.IntN(len(p.undo)+1):])
		if stale && !bytes.Equal(content, synced) {
			d.reordered++
		}
		stale = stale || !bytes.Equal(content, latest)
	}
	f.synced = p.syncedEnd
}

// restore undoes overwrites in content, which is the part of a file that begins at the offset from.
func restore(content []byte, from int, undo []overwrite) {
	for _, o := range slices.Backward(undo) {
		if start := max(o.at, from); start < min(o.at+len(o.before), from+len(content)) {
			copy(content[start-from:], o.before[start-o.at:])
		}
	}
}

// checkDamageIsReal panics if a starting peer has found damaged bytes that no fault explains.
func (h *Host) checkDamageIsReal(found *files.Found) {
	if damaged, _ := found.Damage(); damaged > 0 && !h.disk.damaged && !h.disk.scrambled {
		panic(fmt.Sprintf("%s finds %d damaged bytes, and none was damaged", h.Name, damaged))
	}
}
