package node

import (
	"hearsay/internal/core/send/outbox"
	"hearsay/internal/tracelabel"
)

// labeller is the optional method of a Telemetry that gives a message's trace a title.
type labeller interface {
	Label(tracelabel.Message)
}

// labelAs returns a function that tells the telemetry who has sent an accepted message, or nil.
func (n *Node) labelAs(sender tracelabel.Sender) func(outbox.Receipt) {
	telemetry, ok := n.cfg.Telemetry.(labeller)
	if !ok {
		return nil
	}
	return func(r outbox.Receipt) {
		transient := r.Lane == outbox.Transient
		telemetry.Label(tracelabel.Message{
			Origin: r.Origin, Seq: r.Seq, Transient: transient, Sender: sender,
		})
	}
}
