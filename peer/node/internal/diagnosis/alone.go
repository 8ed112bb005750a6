package diagnosis

import (
	"context"
	"slices"
	"strings"
	"time"

	"hearsay/peer/internal/doctor"
	"hearsay/peer/internal/loop"
	"hearsay/peer/internal/unanswered"
	"hearsay/peer/node/internal/shell"
)

// SayAloneAfter is how long a peer is alone before it says so. Others on one LAN are found within a second.
const SayAloneAfter = 5 * time.Second

// company is whether this peer has links, for those that wait for one and those that watch over it.
type company struct {
	links int            // how many there are
	since time.Time      // when it became alone; zero while it has links
	found chan struct{}  // closed with the next link
	said  []doctor.Cause // why it is alone, as far as the log says it
}

// linked notes that a link came up, and reports whether it is the first.
func (m *Monitor) linked() (first bool) {
	c := &m.company
	c.links++
	if c.links > 1 {
		return false
	}
	if len(c.said) > 0 {
		m.shell.Log.Info("found another peer", "after", time.Since(c.since).Round(time.Millisecond))
	}
	close(c.found)
	*c = company{links: 1, found: make(chan struct{})}
	return true
}

// unlinked notes that a link went down, and reports whether it was the last.
func (m *Monitor) unlinked() (last bool) {
	m.company.links--
	if m.Alone() {
		m.alone(time.Now())
	}
	return m.Alone()
}

// Alone reports whether the peer has no link.
func (m *Monitor) Alone() bool { return m.company.links == 0 }

// AloneSince is when the peer lost its last link, or started. It is zero while the peer has one.
func (m *Monitor) AloneSince() time.Time { return m.company.since }

// alone notes that this peer has no links, and has the log say why if that lasts.
func (m *Monitor) alone(now time.Time) {
	m.company.since = now
	m.explainSoon(now)
}

// explainSoon looks at the evidence after SayAloneAfter, and again for as long as the peer has been alone since that time. The
// log gets each cause once.
func (m *Monitor) explainSoon(since time.Time) {
	m.shell.After(SayAloneAfter, func(time.Time) {
		c := &m.company
		if c.since != since {
			return
		}
		for _, f := range m.whyAlone() {
			if slices.Contains(c.said, f.Cause) {
				continue
			}
			c.said = append(c.said, f.Cause)
			m.reach.saidMoved = m.reach.saidMoved || f.Cause == doctor.PortMoved
			if !m.justLogged(f.Cause) {
				m.logFinding(f)
			}
		}
		m.explainSoon(since)
	})
}

// justLogged reports whether the log has told of this cause in other words, when the stranger was heard.
func (m *Monitor) justLogged(cause doctor.Cause) bool {
	var at time.Time
	switch cause {
	case doctor.OtherKey:
		at = time.Unix(0, m.named.Load())
	case doctor.OtherVersion:
		at = m.shell.WarnedAt(otherVersionText)
	}
	return time.Since(at) <= shell.ComplainEvery
}

// WaitForLink returns once there is a link. A deadline comes with the obstacle.
func (m *Monitor) WaitForLink(ctx context.Context) error {
	for {
		var links int
		var found chan struct{}
		if err := m.shell.Call(ctx, func(time.Time) { links, found = m.company.links, m.company.found }); err != nil {
			return err
		}
		if links > 0 {
			return nil
		}
		select {
		case <-found:
		case <-ctx.Done():
			return unanswered.Explain(ctx, m.WhyNoLink)
		case <-m.shell.Done():
			return loop.ErrClosed
		}
	}
}

// sightings says what this peer has seen of others with which it has no link.
func (m *Monitor) sightings() []doctor.Finding {
	if heard := m.otherKey.Swap(nil); heard != nil {
		m.solitude.Heard(heard.at, heard.Stranger)
	}
	return m.solitude.Explain(time.Now(), m.links.Setting())
}

// whyAlone says what this peer has seen that keeps it from a link.
func (m *Monitor) whyAlone() []doctor.Finding {
	found := m.sightings()
	for i := range found {
		if f := &found[i]; !strings.HasPrefix(f.Text, "no other peer found") {
			f.Text = doctor.NoLink + f.Text
		}
	}
	return found
}
