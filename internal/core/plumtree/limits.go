package plumtree

import (
	"hearsay/internal/core/planted"
)

// A GAP speaks only for the neighbor that says it. One that keeps less than we do, by age or by bytes, cannot know that a message is
// gone. So its GAP counts as FLOOR: the messages become a hole, which a later neighbor can fill.

// expireRumor counts the messages of a rumor as lost when they can no longer come, and returns when to look again. If they are gone
// at a neighbor, by its limits, no later message need show that. So the wait for another neighbor is as long as that for a hole.
func (r *repair) expireRumor(o *origin) (again instant) {
	lacks := o.Lacks(o.Rumor, o.RumorAt)
	news := max(o.repair.rumorSince, o.movedAt)
	goneThere := func(v *view) bool { return v.repair.lack.limited && v.repair.lack.upto >= o.Rumor }
	switch {
	case lacks == 0:
		return never
	case r.expired(o.RumorAt), r.outwaited(news):
	case r.now-news < unclaimedPatience:
		return news + unclaimedPatience
	case r.offered(o) || !r.anyView(o, goneThere) && !r.log.IsGone(&o.Origin, o.Rumor):
		return r.now + briefPatience
	}
	r.lose(o, lacks, o.Rumor)
	return never
}

// goneOnlyAt reports whether we would keep a message of o that the limits of the far side of l may have cost it. Where o has no
// room for another hole, we take the neighbor's word.
func (s *shared) goneOnlyAt(l *link, o *origin, published instant) bool {
	shorter := l.far.Retain > 0 && l.far.Retain < s.cfg.Retain-s.cfg.Retain/8
	tooOld := shorter && s.now-published > l.far.Retain-clockError
	return (l.far.LessRoom || tooOld) && !s.expired(published) && o.MaySplit() && !planted.On(planted.TrustSmallLogs)
}
