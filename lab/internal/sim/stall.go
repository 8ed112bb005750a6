package sim

// A stalled disk accepts no writes and reports no error, like a frozen file system. Reads still work.

// StallDisk stalls the host's disk, if it has one.
func (h *Host) StallDisk() {
	if h.disk != nil {
		h.disk.stalled = true
		h.reportOutage()
	}
}

// UnstallDisk ends the stall that StallDisk has caused.
func (h *Host) UnstallDisk() {
	if h.disk == nil || !h.disk.stalled {
		return
	}
	h.disk.stalled = false
	h.reportOutage()
	if h.alive {
		h.storage.stepAt(h.w.now + 1)
	}
}

func (h *Host) reportOutage() { h.judge.NoteDiskOutage(h.disk.stalled, h.disk.limited) }
