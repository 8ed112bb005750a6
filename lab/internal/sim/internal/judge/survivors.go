package judge

import (
	"maps"
	"slices"
)

// This file records which messages the surviving disks have had. No allowance permits the unreported loss of such a
// message.

// noteStored records messages that are in the host's data folder.
func (j *hostDiskJudge) noteStored(found holdings) {
	if j.stored == nil {
		j.stored = holdings{}
	}
	maps.Copy(j.stored, found)
}

// noteSurvivors records the messages that peers with disks retain in the healed mesh. An intact record counts even on a
// damaged disk.
func (j *diskJudge) noteSurvivors() {
	for _, h := range j.w.hosts {
		if h.folder == nil || !h.longRunning() || h.firewalled {
			continue
		}
		for x := range h.holds() {
			j.w.message(x).survived = true
		}
	}
}

// isWitnessed reports whether a disk that is now in the mesh has x, or has had x and cannot have lost data unnoticed.
func (j *diskJudge) isWitnessed(x sentMessage) bool {
	return j.w.message(x).survived || j.w.anyLiving(func(h *Host) bool {
		return h.folder != nil && !diskFails.grants(h.folder.Faults().Damaged || h.folder.Faults().Erased) && h.disk.hasStored(x)
	})
}

// hasStored reports whether the host has acknowledged x, found x in its data folder, or delivered x and had time to
// save it.
func (j *hostDiskJudge) hasStored(x sentMessage) bool {
	h := j.host
	w := h.w
	m := w.message(x)
	acknowledged := m.Acknowledged && w.Ledger.Speakers[x.speaker].Host == h
	if acknowledged || j.stored[x] || x.isAmong(h.heard) {
		return true
	}
	if h.folder.Faults().Failed || h.disk.outage.lasted(w.now) > 0 {
		return false
	}
	savedBy := m.Last + savedWithin + 2*w.cfg.SyncEvery
	return slices.ContainsFunc(w.Ledger.runs, func(run *Life) bool {
		return run.Host == h && run.End > savedBy && run.heard != nil && x.isAmong(*run.heard)
	})
}

// isAmong reports whether x is among the deliveries of one run.
func (x sentMessage) isAmong(heard []hearing) bool {
	return x.speaker < len(heard) && heard[x.speaker].has(x.seq)
}
