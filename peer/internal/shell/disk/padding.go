package disk

import "slices"

// paddingPiece is the most padding in one write. For a larger write, Linux caches the file in larger units (folios), and each
// sync then writes a whole unit.
const paddingPiece = 4 << 10

// PaddingPays reports whether the folder is on a file system that overwrites blocks without a commit of its journal.
func (f *Folder) PaddingPays() bool { return overwritesInPlace(f.path) }

// AppendPadded appends p to the file that was created last, and writes padding behind it, which the next append overwrites.
func (f *Folder) AppendPadded(_ string, p, padding []byte) error {
	first := min(len(padding), paddingPiece)
	if err := f.write(slices.Concat(p, padding[:first]), len(p)); err != nil {
		return err
	}
	offset := f.ahead.size + int64(first)
	for piece := range slices.Chunk(padding[first:], paddingPiece) {
		if _, err := f.open.WriteAt(piece, offset); err != nil {
			return err
		}
		offset += int64(len(piece))
	}
	return nil
}

// Trim removes the padding of the file that was created last.
func (f *Folder) Trim(string) error { return f.open.Truncate(f.ahead.size) }
