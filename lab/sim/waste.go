package sim

import "hearsay/lab/quantity"

// Traffic is what has crossed one direction of a host's narrow line in messages. The judge counts the frames itself.
type Traffic struct {
	Bytes quantity.Bytes
	// Wasted is the part that the same run of its receiver had got before: duplicates, and what that had dropped behind a gap.
	Wasted quantity.Bytes
}

// Traffic is that of the host's downlink, and UplinkTraffic that of its uplink. Both are zero unless the World notes arrivals.
func (h *Host) Traffic() Traffic       { return h.downlink.traffic }
func (h *Host) UplinkTraffic() Traffic { return h.uplink.traffic }

func (p *pipe) countTraffic(size int, wasted bool) {
	for _, l := range []*line{&p.from.uplink, &p.to.downlink} {
		if l.rate == 0 {
			continue
		}
		l.traffic.Bytes += quantity.Bytes(size)
		if wasted {
			l.traffic.Wasted += quantity.Bytes(size)
		}
	}
}
