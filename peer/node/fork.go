package node

const forkWarning = "this machine was probably reverted to a snapshot or cloned, with its memory: a neighbor has other messages under its numbers. " +
	"It publishes the affected messages again, marked as late. Its own readers get a gap for those that the revert undid"

// tendForks handles sequence numbers that this peer has used twice. It runs on the event loop.
func (n *Node) tendForks() {
	m := n.shell.Mesh
	if !m.IsRepeating() && !m.HasForks() {
		return
	}
	for _, fork := range m.TakeForks() {
		n.shell.Warn(forkWarning, "heard_from", fork.Neighbor, "its_last", fork.Theirs,
			"remedy", "read the undone messages at another machine; restart a clone under a name of its own")
	}
	if m.Forged() {
		n.sender.Renew(n.shell.Now())
		n.shell.Wake()
	}
	n.sender.AcceptRepeats()
}
