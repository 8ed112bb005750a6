package sim

import "hearsay/lab/quantity"

// Traffic is what a host has received of messages over its narrow line. The judge counts the frames itself.
type Traffic struct {
	Bytes quantity.Bytes
	// Wasted is the part that the same run of the peer had received before: duplicates, and what it had dropped behind a gap.
	Wasted quantity.Bytes
}

// meter counts a host's Traffic.
type meter struct {
	Traffic
	received map[sentMessage]bool // in this run
}

// Meter has the host's Traffic counted. It must be called before any peer starts.
func (h *Host) Meter() {
	h.meter = &meter{}
	h.w.metered = true
}

// Traffic is zero unless Meter was called.
func (h *Host) Traffic() Traffic {
	if h.meter == nil {
		return Traffic{}
	}
	return h.meter.Traffic
}

// count notes a message that has arrived in a frame of some size.
func (h *Host) count(x sentMessage, size int) {
	m := h.meter
	if m == nil {
		return
	}
	again := m.received[x] || h.w.Ledger.Speakers[x.speaker].Life == h.w.Ledger.runs[h.origin]
	m.received[x] = true
	if h.downlink.rate == 0 {
		return
	}
	m.Bytes += quantity.Bytes(size)
	if again {
		m.Wasted += quantity.Bytes(size)
	}
}
