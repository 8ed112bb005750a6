package sim

import "time"

// A stalled disk accepts no writes and reports no error, like a frozen file system. Reads still work.

// StallDisk stalls the host's disk, if it has one.
func (h *Host) StallDisk() {
	if h.disk != nil {
		h.disk.stalled = true
		h.judge.disk.noteOutage()
	}
}

// UnstallDisk ends the stall that StallDisk has caused.
func (h *Host) UnstallDisk() {
	if h.disk == nil || !h.disk.stalled {
		return
	}
	h.disk.stalled = false
	h.disk.unstalledAt = h.w.Now()
	h.judge.disk.noteOutage()
	if h.alive {
		h.storage.stepAt(h.w.now + 1)
	}
}

// outage is the judge's record of when a disk was stalled or full.
type outage struct {
	active  bool
	changed time.Duration // When the latest outage began or ended.
	before  time.Duration // The total length of all outages up to that time.
}

func (j *hostDiskJudge) noteOutage() {
	h := j.host
	o := &h.disk.outage
	o.before = o.lasted(h.w.Now())
	o.changed = h.w.Now()
	o.active = h.disk.stalled || h.disk.limited
}

// lasted returns the total time for which the disk has been stalled or full.
func (o *outage) lasted(now time.Duration) time.Duration {
	if o.active {
		return o.before + now - o.changed
	}
	return o.before
}

// stalledSince reports whether the disk may have been stalled at any point since the given time.
func (d *disk) stalledSince(at time.Duration) bool {
	return d.stalled || d.unstalledAt > 0 && d.unstalledAt > at
}
