package sim

import (
	"cmp"
	"net/netip"
	"slices"

	"hearsay/internal/core/member/roll"
)

// A host's Name identifies it in accounts. Its peer has the same name, unless it was given another one.

// Rename sets the name of the host's peer from its next start on. Other peers may have that name too.
func (h *Host) Rename(name string) { h.givenName = name }

// nextName returns the name of the run that begins. A folder that lacks the record of its last run looks like a copy,
// so under a new name it would leave the old one missing (docs/operations.md). Such a machine keeps its name for now.
func (h *Host) nextName() string {
	if h.mayLackRecord {
		return h.peerName
	}
	return cmp.Or(h.givenName, h.Name)
}

// noteRecord is called when the peer crashes. It records whether that interrupts the sync of the peer's record.
func (h *Host) noteRecord() {
	log := h.mesh.Log()
	for _, v := range log.ValueTable().Roster() {
		if record, ok := roll.Parse(v.Text); ok && record.Run == h.id {
			h.mayLackRecord = log.Instant(h.local())-v.Published <= 2*syncLatency // An earlier sync may be under way.
		}
	}
}

// namesakes returns the other hosts whose peers last started under the same name.
func (h *Host) namesakes() []*Host {
	return slices.DeleteFunc(slices.Clone(h.w.hosts), func(x *Host) bool { return x == h || x.peerName != h.peerName })
}

// listedAddr returns the address in the peer's record. The network gives each host an address of its
// own, so only the record shows that a trial shares its machine.
func (h *Host) listedAddr() string {
	if h.sender != nil && h.sender.isTrial {
		return netip.AddrPortFrom(h.site.Addr().Addr(), h.site.Addr().Port()+1).String()
	}
	return h.Addr().String()
}
