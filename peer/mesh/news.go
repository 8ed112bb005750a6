package mesh

import (
	"net/netip"
	"slices"

	"hearsay/peer/wire"
)

// maxAnswered is how many peers are remembered as answered. An answer to one that was forgotten is news again.
const maxAnswered = 16

// news tells announcements that change something from those that repeat. Only the former are traced: a mesh at rest
// announces itself every two seconds, and those spans would outnumber all others.
type news struct {
	last     standing         // in the last announcement to all
	answered []netip.AddrPort // the oldest first
}

// standing is the part of an announcement that makes others act. The zero value is that of no announcement.
type standing struct {
	root    wire.ID
	full    bool
	seeking bool
	leaving bool
}

// note takes an announcement to all, or an answer if to is valid. It reports whether it is news to its receivers.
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
