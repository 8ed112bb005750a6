package sim

import "hearsay/internal/quantity"

// Traffic counts the bytes of messages that have crossed one direction of a host's bandwidth-limited line. The judge
// counts the frames itself.
type Traffic struct {
	Bytes quantity.Bytes
	// Wasted is the part of Bytes that the same run of the receiver had already received: duplicates, and messages that
	// the receiver had discarded after a gap.
	Wasted quantity.Bytes
}

// Traffic returns the traffic on the host's downlink, and UplinkTraffic the traffic on its uplink. Both are zero unless
// World.NoteArrivals was called.
func (h *Host) Traffic() Traffic       { return h.downlink.traffic }
func (h *Host) UplinkTraffic() Traffic { return h.uplink.traffic }

func (p *pipe) countTraffic(size, wasted quantity.Bytes) {
	for _, l := range []*line{&p.from.uplink, &p.to.downlink} {
		if l.rate > 0 {
			l.traffic.Bytes += size
			l.traffic.Wasted += wasted
		}
	}
}
