package diagnosis

import (
	"context"
	"time"

	"hearsay/peer/internal/doctor"
	"hearsay/peer/internal/loop"
)

// explainWithin is how long a call whose deadline has passed waits for the loop to say why.
const explainWithin = 100 * time.Millisecond

// Obstacle says what keeps this peer from having a link, with the remedy. It is empty if the peer has one, or has seen nothing
// wrong.
func (m *Monitor) Obstacle() string {
	if m.isolation.links > 0 {
		return ""
	}
	var first string
	for _, f := range m.whyAlone() {
		// A peer that was reached says more than an address at which none runs.
		if f.Level == doctor.Problem && (first == "" || f.Cause == doctor.OtherKey) {
			first = f.Text + "; " + f.Remedy
		}
	}
	return first
}

// obstacleToResponders is Obstacle for a request. A peer with links still misses a responder whose own peer lacks the key.
func (m *Monitor) obstacleToResponders() string {
	if m.isolation.links == 0 {
		return m.Obstacle()
	}
	for _, f := range m.sightings() {
		if f.Cause == doctor.OtherKey {
			return "check that a responder listens in this mesh, or allow more time; a peer is outside the mesh: " + f.Text + "; " + f.Remedy
		}
	}
	return ""
}

// WhyNoLink is Obstacle for callers off the loop.
func (m *Monitor) WhyNoLink() string { return m.askLoop(m.Obstacle) }

// WhyNoResponder is obstacleToResponders for callers off the loop.
func (m *Monitor) WhyNoResponder() string { return m.askLoop(m.obstacleToResponders) }

// askLoop returns what why says on the loop, or "" if the loop is too busy.
func (m *Monitor) askLoop(why func() string) string {
	ctx, cancel := context.WithTimeout(context.Background(), explainWithin)
	defer cancel()
	text, _ := loop.Ask(ctx, m.shell.Loop, func(time.Time) string { return why() }) // without an answer there is nothing to add
	return text
}
