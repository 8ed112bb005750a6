package judge

// isBeforeStart reports whether the reader must not get x, because its first peer retained x when the
// reader began. Sequence numbers show that, so no wrong clock is an excuse. A position that was
// shortened may have lost them.
func (r *Reader) isBeforeStart(x sentMessage) bool {
	if r.history || x.seq > r.lastAtStart[r.w.Ledger.Speakers[x.speaker].Origin] {
		return false
	}
	shortened := r.full || r.position.droppedOld || r.w.cfg.Limits > 0
	return !lateMessageLooksNew.grants(shortened)
}
