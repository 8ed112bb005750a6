package scenario

// cutOff reports whether some running peers have m, but a partition separates the reader's peer from all of them. Until the
// partition heals, the reader can neither receive m nor be notified of it.
func (c *contract) cutOff(m *tracked) bool {
	some := false
	for run := range m.holders {
		if run == nil || !run.ended.IsZero() {
			continue
		}
		if !c.network.Apart(c.peer, run.peer) {
			return false
		}
		some = true
	}
	return some
}

// awaited describes an acknowledged message that the reader lacks and can get now, or returns "". It ignores a message whose
// publisher is down, because that message may exist only on the publisher's disk.
func (c *contract) awaited() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, m := range c.sent {
		if !m.acknowledged || c.got[m] > 0 || !c.expects(m) || m.by == nil {
			continue
		}
		if by := c.current[m.by.peer]; by.ended.IsZero() && !c.network.Apart(c.peer, by.peer) {
			return m.unread()
		}
	}
	return ""
}
