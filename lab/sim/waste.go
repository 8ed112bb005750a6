package sim

import "hearsay/lab/quantity"

// Traffic is what a host has received of messages over its narrow line. The judge counts the frames itself.
type Traffic struct {
	Bytes quantity.Bytes
	// Wasted is the part that the same run of the peer had received before: duplicates, and what it had dropped behind a gap.
	Wasted quantity.Bytes
}

// Traffic is zero unless the World notes arrivals.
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
