package node

// Opening reports whether a subscription with ListenOptions.Current may have more of its first values to give. Once it has
// been false, the reader has had every value that this node had when the subscription began. It belongs to the reader, as Next does.
func (s *Subscription) Opening() bool {
	if s.given < len(s.lent) {
		return s.lent[s.given].Current || s.catchingUp
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.queue) > 0 {
		return s.queue[0].Current || s.catchingUp
	}
	s.catchingUp = s.catchingUp && s.opening
	return s.opening || s.err != nil
}
