package sim

import "fmt"

// A known loss raises a critical alert. An ordinary site loses nothing, so no peer may count one.

// noteKnownLoss records that the peer of h counts messages as certainly lost for a reader, or for itself.
func (u *Users) noteKnownLoss(h *Host, name string, count uint64) {
	if count == 0 || u.knownLoss != nil {
		return
	}
	h.tell("counts a known loss of %d for %s", count, name)
	what := fmt.Sprintf("at %v, %s counted a known loss of %d for %s, although every acknowledged message has arrived", u.w.Now(), h.Name, count, name)
	u.knownLoss = &Violation{Rule: "invented", What: what, Host: h}
}

// noteOwnLosses records the count behind the metric hearsay.messages.lost.
func (u *Users) noteOwnLosses(h *Host) {
	if h.longRunning() {
		u.noteKnownLoss(h, "its own log", h.Status().Tree.Lost)
	}
}

// falseKnownLoss returns the first known loss, or nil. It is called once the oracle misses nothing.
func (u *Users) falseKnownLoss() *Violation {
	for _, h := range u.w.hosts {
		u.noteOwnLosses(h)
	}
	return u.knownLoss
}
