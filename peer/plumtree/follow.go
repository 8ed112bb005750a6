package plumtree

import (
	"slices"
	"time"

	"hearsay/peer/planted"
	"hearsay/peer/wire"
)

// eager reports whether l gets every message at once: it leads to the root for one of its two ends.
func (t *Tree) eager(l *link) bool {
	return l == t.way || l.follows || t.cfg.Flood || t.cfg.SendOnly || l.sender
}

// Follow says that conn leads to the root from now on. If it is zero, there is no link.
func (t *Tree) Follow(now time.Time, conn wire.Conn) {
	t.Advance(now)
	t.late.forget()
	was := t.way
	if t.way = t.link(conn); t.way != nil && t.way.ready {
		t.follow()
	}
	for _, l := range t.links { // the tree has changed, so what we grafted is not needed, either
		if l != t.way && (l == was || l.pulls) && !planted.On(planted.NeverPrune) {
			t.prune(l)
		}
		if l.rewind = true; !l.follows {
			l.at = t.log.End()                          // where a lazy link once stood does not count as lag
			l.rewindAt = max(l.rewindAt, t.now+lullMin) // or we would push what it has just got from others
		}
	}
	t.toldWithin(lullMin)
}

// follow tells the far side of the link that leads to the root, and asks it for what we lack.
func (t *Tree) follow() {
	l := t.way
	t.tell(l, true) // or it would push what we have got from others
	if i := slices.IndexFunc(t.behind, l.offers); i >= 0 {
		t.graft(l, t.behind[i])
	}
	t.send(l, wire.AppendFollow(nil))
}

// prune asks for marks instead of messages.
func (t *Tree) prune(l *link) {
	t.stats.Prunes++
	l.pulls = false
	t.send(l, wire.AppendPrune(nil))
}

// lateness is how long to wait for an announced message before it is grafted. On an idle LAN that is hardly any time. Where
// the processors are busy, or the tree is deep, messages are late, and early grafts make duplicates and more load.
type lateness struct {
	excess instant // over graftDelayMin, when it was last raised
	raised instant
	began  instant // since when links have been grafted in this tree, with no break of two seconds,
	last   instant // and when one was last
}

// forget starts again when links or the tree change. Otherwise a few failures in a row look like one slow tree.
func (s *lateness) forget() { s.excess, s.last = 0, unknown }

// delay is how long to wait.
func (s *lateness) delay(now instant) instant {
	return graftDelayMin + s.excess>>min((now-s.raised)/lateHalf, 60)
}

// grafts notes that a link is grafted. A broken tree is replaced within brokenFor, so one in which a peer grafts for longer
// is only slow. We may never see its copies: the grafted ones travel along the tree, and meet them at other peers.
func (s *lateness) grafts(now instant) {
	if now-s.last > 2*graftFor {
		s.began = now
	}
	if s.last = now; now-s.began > brokenFor {
		s.began = now
		s.raise(slowStep, now)
	}
}

// raise doubles the delay and adds step, at most once for each graft. How late the tree was does not count. Otherwise a
// neighbor that stalled once would delay the messages of the next fault for as long.
func (s *lateness) raise(step, now instant) {
	if s.last > s.raised {
		s.excess, s.raised = min(2*s.delay(now)+step, graftDelayMax)-graftDelayMin, now
	}
}
