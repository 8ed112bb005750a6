package disk

// writebackUnit is the piece in which a growing file goes to the disk ahead of its sync. So the disk works while the next records
// are encoded, and the sync has little left to wait for. Only whole pieces go, so no block is written twice, and a slow stream
// writes no more often than it syncs.
const writebackUnit = 256 << 10

// writeback follows how much of a file has been sent to the disk. The zero value is for an empty file.
type writeback struct {
	size    int64
	started int64 // a multiple of writebackUnit
}

// grow notes that bytes were appended, and returns the range that is due. Its size is 0 if there is none.
func (w *writeback) grow(bytes int) (offset, size int64) {
	w.size += int64(bytes)
	offset = w.started
	w.started = w.size - w.size%writebackUnit
	return offset, w.started - offset
}
