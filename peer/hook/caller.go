package hook

import "hearsay/internal/core/wire"

// Admit records which peer dialled this incoming connection, as given in its HELLO. It reports whether the lab's fault rules
// allow traffic from that peer. The node calls it during the handshake.
func (k *link) Admit(h *wire.Hello) bool {
	if h.Slots.Links == 0 && h.Slots.Serve == 0 {
		return true // a publish-only peer or the doctor relays nothing, so it cannot bridge a partition
	}
	k.caller.Store(new(string(h.ID)))
	return !k.cut(k.law.now.Load())
}

// cut reports whether the fault rules s block all traffic on this connection.
func (k *link) cut(s *state) bool {
	if s.cuts(k.far) {
		return true
	}
	caller := k.caller.Load()
	return caller != nil && len(s.admit) > 0 && !s.admit[*caller]
}

// unimpaired reports whether the fault rules s let writes on this connection through without delay.
func (k *link) unimpaired(s *state) bool { return s.easy(k.far) && !k.cut(s) }
