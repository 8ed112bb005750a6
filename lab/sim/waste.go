package sim

import "hearsay/lab/quantity"

// Traffic is what a host has received of messages over its narrow line. The judge counts the frames itself.
type Traffic struct {
	Bytes quantity.Bytes
	// Wasted is the part that the same run of the peer had received before: duplicates, and what it had dropped behind a gap.
	Wasted quantity.Bytes
}

// Meter has the host's Traffic counted. It must be called before any peer starts.
func (h *Host) Meter() { h.w.NoteArrivals() }

// Traffic is zero unless it is counted.
func (h *Host) Traffic() Traffic { return h.traffic }

func (h *Host) countTraffic(size int, wasted bool) {
	if h.downlink.rate == 0 {
		return
	}
	h.traffic.Bytes += quantity.Bytes(size)
	if wasted {
		h.traffic.Wasted += quantity.Bytes(size)
	}
}
