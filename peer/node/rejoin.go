package node

import "time"

// rejoinEvery is how often a peer that is alone joins its group again. A switch that snoops IGMP forgets a membership after
// some minutes, unless a querier asks for it. The system reports a membership unasked only when it is new.
const rejoinEvery = 30 * time.Second

// rejoiner is a Multicast whose memberships can be renewed.
type rejoiner interface{ Rejoin() }

// rejoinWhileAlone joins the group again at each rejoinEvery, for as long as the peer has been alone since that time.
func (n *Node) rejoinWhileAlone(since time.Time) {
	group, ok := n.udp.(rejoiner)
	if !ok {
		return
	}
	n.shell.After(rejoinEvery, func(time.Time) {
		if n.company.since.Equal(since) {
			group.Rejoin()
			n.rejoinWhileAlone(since)
		}
	})
}
