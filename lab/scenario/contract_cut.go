package scenario

// cutOff reports whether running peers have m, and the network is cut between the reader's peer and all of them. The reader
// can neither get it nor be told of it before the cut ends.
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

// awaited says which acknowledged message the reader lacks and can get now, or nothing. One whose publisher is down may be
// only on that disk.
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
