package node

import (
	"errors"
	"fmt"

	"hearsay/peer/wire"
)

// ErrReplaced is for a Post with Replaces whose topic has another value by now, or none.
var ErrReplaced = errors.New("the value has changed")

// followingVersion is the version of a value that beats the one which p replaces, and loses to any that was set later elsewhere.
// It is 0 without an error while the table may lack values that this node has accepted.
func (n *Node) followingVersion(p *Post) (uint64, error) {
	if n.outgoing.Taken.Len()+n.transient.outgoing.Taken.Len() > 0 {
		return 0, nil
	}
	v := n.mesh.Log().ValueTable().Get(p.Topic)
	if v == nil || v.Expired || wire.MessageID(v.Origin, v.Seq) != p.Replaces {
		return 0, fmt.Errorf("%w: that of %.64q is no longer message %.64s; read it again", ErrReplaced, p.Topic, p.Replaces)
	}
	return min(v.Version+1, wire.MaxVersion), nil
}
