package mesh

import (
	"net/netip"
	"slices"

	"hearsay/internal/core/wire"
)

// maxAnswered is how many addresses of answered peers are remembered. An answer to a forgotten address counts as new again.
const maxAnswered = 16

// news distinguishes announcements that carry new information from announcements that repeat. Only the new ones are traced. An
// idle mesh sends an announcement every two seconds, and spans for those would outnumber all other spans.
type news struct {
	last     standing         // the state in the last multicast announcement
	answered []netip.AddrPort // the peers that were sent a unicast answer, oldest first
}

// standing is the part of an announcement that other peers react to. The zero value means that nothing has been announced.
type standing struct {
	root    wire.ID
	full    bool
	seeking bool
	leaving bool
}

// note records an outgoing announcement: a unicast answer if to is valid, and otherwise a multicast. It reports whether the
// announcement is new to its receivers.
func (n *news) note(a wire.Announcement, to netip.AddrPort) bool {
	if to.IsValid() {
		return n.noteAnswer(to)
	}
	before := n.last
	n.last = standing{root: a.Root, full: a.Slots.Free() == 0, seeking: a.Seeking, leaving: a.Leaving}
	return n.last != before
}

func (n *news) noteAnswer(to netip.AddrPort) bool {
	if slices.Contains(n.answered, to) {
		return false
	}
	if len(n.answered) == maxAnswered {
		n.answered = slices.Delete(n.answered, 0, 1)
	}
	n.answered = append(n.answered, to)
	return true
}
