package rounds

import (
	"testing"
	"time"
)

// behindABacklog returns a peer that has got the value x in a round, and still expects its message.
func behindABacklog(t *testing.T) (*testMesh, *testPeer) {
	m := &testMesh{t: t}
	source := m.addComplete("a", "x")
	n := m.add("n")
	n.expected = true
	m.link(source, n)
	m.run(100 * time.Millisecond)
	return m, n
}

func (m *testMesh) wantEarly(p *testPeer, early bool) {
	m.t.Helper()
	m.want(p, Complete, 1)
	if got := p.table.Get("x").Early; got != early {
		m.t.Fatalf("at %v the value at %s has Early = %v", m.now, p.name, got)
	}
}

func TestAValueIsReadableBeforeItsMessageAndNotEarlyForEver(t *testing.T) {
	m, n := behindABacklog(t)
	m.wantEarly(n, true)
	m.run(progressTimeout - time.Second)
	m.wantEarly(n, true)
	m.run(2 * time.Second)
	m.wantEarly(n, false)
}

func TestARelayedValueIsEarlyWhileTheBacklogMoves(t *testing.T) {
	m, n := behindABacklog(t)
	last := m.add("last")
	last.backlogUntil = time.Minute
	m.link(n, last)
	m.run(time.Minute)
	m.wantEarly(last, true)
	m.run(progressTimeout)
	m.wantEarly(last, false)
}

func TestASavedValueIsEarlyAgainIfTheLogLacksItsMessage(t *testing.T) {
	m := &testMesh{t: t}
	n := m.addComplete("n", "x")
	n.backlogUntil = time.Minute
	n.Restore(0, Whole)
	m.link(n, m.add("a"))
	m.run(time.Minute)
	m.wantEarly(n, true)
}
