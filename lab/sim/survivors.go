package sim

import (
	"maps"
	"slices"
)

// The judge's record of the messages that surviving disks have had. No allowance lets such a message be lost without a report.

// noteStored notes messages that are in the host's folder.
func (h *Host) noteStored(found holdings) {
	if h.stored == nil {
		h.stored = holdings{}
	}
	maps.Copy(h.stored, found)
}

// noteSurvivors notes what the peers with disks keep in the healed mesh. An intact record counts even on a damaged disk.
func (w *World) noteSurvivors() {
	for _, h := range w.hosts {
		if h.disk == nil || !h.longRunning() || h.firewalled {
			continue
		}
		for x := range h.holds() {
			w.message(x).survived = true
		}
	}
}

// isWitnessed reports whether a disk that is in the mesh now has a message, or has had it and has lost nothing unseen.
func (w *World) isWitnessed(x sentMessage) bool {
	return w.message(x).survived || w.anyLiving(func(h *Host) bool {
		return h.disk != nil && !diskFails.grants(h.disk.damaged || h.erased) && h.hasStored(x)
	})
}

// hasStored reports whether the host has acknowledged a message, found it in its folder, or delivered it and had the time to save it.
func (h *Host) hasStored(x sentMessage) bool {
	w := h.w
	m := w.message(x)
	acknowledged := m.Acknowledged && w.Ledger.Speakers[x.speaker].Host == h
	if acknowledged || h.stored[x] || x.isAmong(h.heard) {
		return true
	}
	if h.disk.failed || h.disk.outage.lasted(w.Now()) > 0 {
		return false
	}
	savedBy := m.Last + savedWithin + 2*w.cfg.SyncEvery
	return slices.ContainsFunc(w.Ledger.runs, func(run *Life) bool {
		return run.Host == h && run.End > savedBy && run.heard != nil && x.isAmong(*run.heard)
	})
}

// isAmong reports whether a run has delivered the message.
func (x sentMessage) isAmong(heard []hearing) bool {
	return x.speaker < len(heard) && heard[x.speaker].has(x.seq)
}
