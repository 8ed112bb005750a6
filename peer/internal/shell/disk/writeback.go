package disk

// writebackUnit is the unit in which a growing file is flushed to the disk before its sync. The disk then works while the next
// records are encoded, and the sync has little left to wait for. Only complete units are flushed. So no block is written twice,
// and a slow stream causes no writes between its syncs.
const writebackUnit = 256 << 10

// writeback tracks for how much of a file the flush to disk has been started. The zero value is for an empty file.
type writeback struct {
	size    int64
	started int64 // the flush has been started up to this offset, which is a multiple of writebackUnit
}

// grow records that bytes were appended, and returns the byte range to flush now. size is 0 if there is nothing to flush.
func (w *writeback) grow(bytes int) (offset, size int64) {
	w.size += int64(bytes)
	offset = w.started
	w.started = w.size - w.size%writebackUnit
	return offset, w.started - offset
}
