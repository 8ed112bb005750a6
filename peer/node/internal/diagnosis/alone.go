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

// ExplainAloneAfter is how long a peer is alone before it says so. Others on one LAN are found within a second.
const ExplainAloneAfter = 5 * time.Second

// isolation is whether this peer has links, for those that wait for one and those that watch over it.
type isolation struct {
	links  int            // how many links it has
	since  time.Time      // when it lost its last link, or started; zero while it has one
	ended  chan struct{}  // closed with the next link
	logged []doctor.Cause // the causes of this isolation that have been logged
}

// linked notes that a link came up, and reports whether it is the first.
func (m *Monitor) linked() (first bool) {
	i := &m.isolation
	i.links++
	if i.links > 1 {
		return false
	}
	if len(i.logged) > 0 {
		m.shell.Log.Info("found another peer", "after", time.Since(i.since).Round(time.Millisecond))
	}
	close(i.ended)
	*i = isolation{links: 1, ended: make(chan struct{})}
	return true
}

// unlinked notes that a link went down, and reports whether it was the last.
func (m *Monitor) unlinked() (last bool) {
	m.isolation.links--
	if m.Alone() {
		m.alone(time.Now())
	}
	return m.Alone()
}

// Alone reports whether the peer has no link.
func (m *Monitor) Alone() bool { return m.isolation.links == 0 }

// AloneSince is when the peer lost its last link, or started. It is zero while the peer has one.
func (m *Monitor) AloneSince() time.Time { return m.isolation.since }

// alone notes that this peer has no links, and has the log say why if that lasts.
func (m *Monitor) alone(now time.Time) {
	m.isolation.since = now
	m.explainSoon(now)
}

// explainSoon looks at the evidence after ExplainAloneAfter, and again for as long as the peer has been alone since that time. The
// log gets each cause once.
func (m *Monitor) explainSoon(since time.Time) {
	m.shell.After(ExplainAloneAfter, func(time.Time) {
		i := &m.isolation
		if i.since != since {
			return
		}
		for _, f := range m.whyAlone() {
			if slices.Contains(i.logged, f.Cause) {
				continue
			}
			i.logged = append(i.logged, f.Cause)
			m.reachability.loggedMoved = m.reachability.loggedMoved || f.Cause == doctor.PortMoved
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
		at = time.Unix(0, m.strangerLoggedAt.Load())
	case doctor.OtherVersion:
		at = m.shell.WarnedAt(otherVersionText)
	}
	return time.Since(at) <= shell.WarnEvery
}

// WaitForLink returns once there is a link. A deadline comes with the obstacle.
func (m *Monitor) WaitForLink(ctx context.Context) error {
	for {
		var links int
		var linked chan struct{}
		if err := m.shell.Call(ctx, func(time.Time) { links, linked = m.isolation.links, m.isolation.ended }); err != nil {
			return err
		}
		if links > 0 {
			return nil
		}
		select {
		case <-linked:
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
