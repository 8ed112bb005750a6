package client

func (c *Pool) PendingAt(number int) []*pendingRequest {
	return c.targets.Of(c.h.Nodes[number-1]).pending
}
