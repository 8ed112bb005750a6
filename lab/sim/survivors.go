package sim

import (
	"maps"
	"slices"
)

// The judge's record of the messages that surviving disks have had. No allowance lets such a message be lost without a report.

// noteStored notes messages that are in the host's folder.
func (j *hostDiskJudge) noteStored(found holdings) {
	if j.stored == nil {
		j.stored = holdings{}
	}
	maps.Copy(j.stored, found)
}

// noteSurvivors notes what the peers with disks keep in the healed mesh. An intact record counts even on a damaged disk.
func (j *diskJudge) noteSurvivors() {
	for _, h := range j.w.hosts {
		if h.disk == nil || !h.longRunning() || h.firewalled {
			continue
		}
		for x := range h.judge.holds() {
			j.w.judge.message(x).survived = true
		}
	}
}

// isWitnessed reports whether a disk that is in the mesh now has a message, or has had it and has lost nothing unseen.
func (j *diskJudge) isWitnessed(x sentMessage) bool {
	return j.w.judge.message(x).survived || j.w.judge.anyLiving(func(h *Host) bool {
		return h.disk != nil && !diskFails.grants(h.disk.damaged || h.judge.disk.erased) && h.judge.disk.hasStored(x)
	})
}

// hasStored reports whether the host has acknowledged a message, found it in its folder, or delivered it and had the time to save it.
func (j *hostDiskJudge) hasStored(x sentMessage) bool {
	h := j.host
	w := h.w
	m := w.judge.message(x)
	acknowledged := m.Acknowledged && w.Ledger.Speakers[x.speaker].Host == h
	if acknowledged || j.stored[x] || x.isAmong(h.judge.heard) {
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
