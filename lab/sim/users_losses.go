package sim

import "fmt"

// A known loss raises a critical alert. An ordinary site loses nothing, so no reader may have one.

// noteKnownLoss records that the peer of h counts messages as certainly lost for a reader or the group.
func (u *Users) noteKnownLoss(h *Host, name string, count uint64) {
	if count == 0 || u.knownLoss != nil {
		return
	}
	h.tell("counts a known loss of %d for %s", count, name)
	what := fmt.Sprintf("at %v, %s counted a known loss of %d for %s, although every acknowledged message has arrived", u.w.Now(), h.Name, count, name)
	u.knownLoss = &Violation{Rule: "invented", What: what, Host: h}
}
