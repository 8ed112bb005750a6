package diagnosis

import (
	"context"
	"time"

	"hearsay/internal/core/doctor"
	"hearsay/peer/internal/shell/loop"
)

// explainWithin is how long a call that has timed out waits for the event loop to find a likely cause for its error message.
const explainWithin = 100 * time.Millisecond

// Obstacle returns the most likely reason why this peer has no link, followed by the remedy. It returns "" if the peer has a
// link, or has seen no problem.
func (m *Monitor) Obstacle() string {
	if m.isolation.links > 0 {
		return ""
	}
	var first string
	for _, f := range m.whyAlone() {
		// Prefer a key mismatch: a peer that answered is better evidence than an address where no peer listens.
		if f.Level == doctor.Problem && (first == "" || f.Cause == doctor.OtherKey) {
			first = f.Text + "; " + f.Remedy
		}
	}
	return first
}

// obstacleToResponders is like Obstacle, but explains why a request got no reply. Even if this peer has links, the responder
// may be unreachable because its peer has a different key or version.
func (m *Monitor) obstacleToResponders() string {
	if m.isolation.links == 0 {
		return m.Obstacle()
	}
	for _, f := range m.sightings() {
		if f.Cause == doctor.OtherKey || f.Cause == doctor.OtherVersion {
			return "check that a responder listens in this mesh, or allow more time; a peer is outside the mesh: " + f.Text + "; " + f.Remedy
		}
	}
	return ""
}

// WhyNoLink is like Obstacle, but for callers outside the event loop.
func (m *Monitor) WhyNoLink() string { return m.askLoop(m.Obstacle) }

// WhyNoResponder returns a likely reason why a request got no reply, or "". It is for callers outside the event loop.
func (m *Monitor) WhyNoResponder() string { return m.askLoop(m.obstacleToResponders) }

// askLoop runs why on the event loop and returns its result. It returns "" if the loop does not respond within explainWithin.
func (m *Monitor) askLoop(why func() string) string {
	ctx, cancel := context.WithTimeout(context.Background(), explainWithin)
	defer cancel()
	text, _ := loop.Ask(ctx, m.shell.Loop, func(time.Time) string { return why() }) // on an error, the explanation stays empty
	return text
}
