package judge

import "time"

// outage is the judge's record of when a disk was stalled or full.
type outage struct {
	active  bool
	changed time.Duration // When the latest outage began or ended.
	before  time.Duration // The total length of all outages up to that time.
}

// NoteDiskOutage records whether the host's disk is stalled, and whether it is full, from now on.
func (h *Host) NoteDiskOutage(stalled, full bool) {
	if h.disk.stalled && !stalled {
		h.disk.unstalledAt = h.w.now
	}
	h.disk.stalled = stalled
	o := &h.disk.outage
	o.before = o.lasted(h.w.now)
	o.changed = h.w.now
	o.active = stalled || full
}

// lasted returns the total time for which the disk has been stalled or full.
func (o *outage) lasted(now time.Duration) time.Duration {
	if o.active {
		return o.before + now - o.changed
	}
	return o.before
}

// stalledSince reports whether the disk may have been stalled at any point since the given time.
func (j *hostDiskJudge) stalledSince(at time.Duration) bool {
	return j.stalled || j.unstalledAt > 0 && j.unstalledAt > at
}
