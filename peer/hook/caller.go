package hook

import "hearsay/peer/wire"

// Admit learns from its HELLO who has dialled an accepted connection, and reports whether the rules let that node through.
// The node calls it.
func (k *link) Admit(h *wire.Hello) bool {
	if h.Slots.Links == 0 && h.Slots.Serve == 0 {
		return true // a sender or the doctor relays nothing, so it is on the side of the peer that it dials
	}
	k.caller.Store(new(string(h.ID)))
	return !k.cut(k.law.now.Load())
}

// cut reports whether nothing passes over the connection under these rules.
func (k *link) cut(s *state) bool {
	if s.cuts(k.far) {
		return true
	}
	caller := k.caller.Load()
	return caller != nil && len(s.admit) > 0 && !s.admit[*caller]
}

// easy reports whether what is written goes out at once under these rules.
func (k *link) easy(s *state) bool { return s.easy(k.far) && !k.cut(s) }
