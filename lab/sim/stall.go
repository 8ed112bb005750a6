package sim

import "time"

// A disk that stalls takes no write and reports no error, as a frozen file system does. Reads go on.

// StallDisk has the host's disk stall, if it has one.
func (h *Host) StallDisk() {
	if h.disk != nil {
		h.disk.stalled = true
		h.judge.disk.noteOutage()
	}
}

// UnstallDisk ends StallDisk.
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
	changed time.Duration // when the last one began or ended
	before  time.Duration // how long all had lasted by then
}

func (j *hostDiskJudge) noteOutage() {
	h := j.host
	o := &h.disk.outage
	o.before = o.lasted(h.w.Now())
	o.changed = h.w.Now()
	o.active = h.disk.stalled || h.disk.limited
}

// lasted is for how long in all the disk has taken nothing.
func (o *outage) lasted(now time.Duration) time.Duration {
	if o.active {
		return o.before + now - o.changed
	}
	return o.before
}

// stalledSince reports whether the disk may have stalled at some time from then on.
func (d *disk) stalledSince(at time.Duration) bool {
	return d.stalled || d.unstalledAt > 0 && d.unstalledAt > at
}
