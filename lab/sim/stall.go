package sim

// A disk that stalls takes no write and reports no error, as a frozen file system does. Reads go on.

// StallDisk has the host's disk stall, if it has one.
func (h *Host) StallDisk() {
	if h.disk != nil {
		h.disk.stalled = true
	}
}

// UnstallDisk ends StallDisk.
func (h *Host) UnstallDisk() {
	if h.disk == nil || !h.disk.stalled {
		return
	}
	h.disk.stalled = false
	if h.alive {
		h.stepAt(h.w.now + 1)
	}
}
