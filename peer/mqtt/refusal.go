package mqtt

import (
	"errors"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/peer/mqtt/internal/refusal"
)

var errGoodbye = errors.New("the client has disconnected")

var errUnanswered = &refusal.Error{Cause: refusal.CauseUnavailable, Text: "the disk works again, and the client must connect again to repeat what was not acknowledged"}

var errDeclared = &refusal.Error{Cause: refusal.CauseDeclared, Reason: packet.Administrative, Text: "this peer was partitioned for a day, and another has published the client's will: connect again"}

// refused counts a refusal, and logs it unless its cause was logged recently. pairs are alternating keys and values for the log line.
func (s *Server) refused(r *refusal.Error, pairs ...string) {
	if r.Cause == "" {
		return
	}
	due := s.refusals.Note(r.Cause)
	if due == 0 {
		return
	}
	log := s.log.With("cause", string(r.WarningCause()), "reason", string(r.Cause), "times", due)
	for i := 0; i+1 < len(pairs); i += 2 {
		log = log.With(pairs[i], pairs[i+1])
	}
	log.Warn("MQTT: " + r.Text)
}

func (c *client) refused(r *refusal.Error) {
	c.server.refused(r, "client", c.id, "addr", c.socket.raw.RemoteAddr().String())
}
