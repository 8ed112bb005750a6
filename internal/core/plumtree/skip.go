package plumtree

import (
	"time"

	"hearsay/internal/core/planted"
)

// This file decides when repair skips messages. "Among disks" means that some peer of the mesh has
// a data folder.
//
// A neighbor that lacks our next message sends FLOOR or GAP, and sends the later ones anyway. We
// drop those, and do not graft that neighbor for them until one of these holds:
//   - The neighbor sent FLOOR a second ago. We accept the later messages, and backfill awaits the
//     missing ones as a hole. A damaged disk has many holes. So among disks we do not wait if we
//     already await another hole between two messages.
//   - The neighbor sent GAP a second ago, or a second neighbor sends GAP too. The missing messages
//     are lost. Among disks, that one wait also covers the neighbor's further holes. There is no
//     wait for transient messages older than staleAfter.
//   - The missing ones have expired, or we have waited ten minutes. They are lost.
//
// The wait of one second becomes 20 seconds while another neighbor claims to have the missing
// messages. After a GAP, the wait is also 20 seconds if another neighbor says FLOOR.

const (
	// gapPatience is how long we wait for a message after one neighbor reports that it lacks the
	// message. The origin's later messages are blocked meanwhile. Each downstream peer waits this
	// long again after our own report, so the delay adds up per hop.
	gapPatience = time.Second
	// staleAfter is the age from which we skip a missing transient message without waiting a second
	// for other neighbors. It equals the timeout of a dead link, so a working neighbor has normally
	// announced the message by then. A link that comes up later cannot bring it.
	staleAfter = 3 * time.Second
	// claimPatience replaces gapPatience when another neighbor claims to have the message.
	claimPatience = 20 * time.Second
)

// update records a GAP or FLOOR frame, and reports whether it has new information. mark is our
// high-water mark.
//
// Reports about messages above mark may alternate with reports about older ones. If mark is 50, the
// neighbor may send GAP 60, then GAP 10 in answer to backfill, and then GAP 60 again. v.ahead
// preserves the first, so that the wait for message 51 does not restart.
func (v *repairView) update(said shortfall, mark uint64, now instant) (news bool) {
	if said.upto > mark && v.ahead.upto > mark {
		v.lack = v.ahead
	}
	if v.ahead.upto <= mark {
		v.lackSince = now
	}
	news = v.lack.update(said, mark)
	if said.upto > mark {
		v.ahead = v.lack
	}
	return news
}

// onGivenUp is called when we skip messages of o that the neighbor on l lacks.
func (r *repair) onGivenUp(l *link, o *origin) {
	v := l.view(o)
	v.repair.believed = v.has
}

// believes reports whether we may accept the later messages of o from the neighbor on l, although
// it lacks the next one that we need. Either we give the missing ones up, or backfill awaits them.
// The result is not stored, so a false report from one neighbor does not affect other links.
func (r *repair) believes(l *link, o *origin) bool { return r.givesUp(l, o) || r.goesAhead(l, o) }

// givesUp reports whether we treat as lost the messages of o that both we and the neighbor on l
// lack. It also returns true if there are no such messages.
func (r *repair) givesUp(l *link, o *origin) bool {
	v := l.view(o)
	said := &v.repair.lack
	switch {
	case o.Upto == 0, said.upto <= o.Upto:
		return true
	case r.outwaited(max(v.repair.lackSince, o.movedAt)):
		return true
	case r.expired(max(said.published, o.Published)): // The missing messages cannot be older than our last one.
		return true
	case !said.gone:
		return false
	}
	waited := r.now - max(said.goneSince, o.movedAt)
	disputes := func(other *view) bool {
		k := &other.repair.lack
		claims := min(other.has, said.upto) > max(k.upto, o.Upto)
		return claims || !k.gone && k.upto > o.Upto
	}
	if r.anyView(o, disputes) {
		return waited >= claimPatience
	}
	agrees := func(other *view) bool { return other != v && other.repair.lack.gone && other.repair.lack.upto > o.Upto }
	waitedBefore := r.policy().holesMayFill && said.upto <= v.repair.believed
	stale := r.transient && r.now-said.published >= staleAfter
	return waited >= gapPatience || waitedBefore || stale || r.anyView(o, agrees)
}

// goesAhead reports whether we may skip messages of o that the neighbor on l lacks but still
// expects, and accept the later ones. The skipped range becomes a hole. If we kept refusing the
// later messages, they would be lost when the peers that hold them stop, and downstream peers would
// never get them.
func (r *repair) goesAhead(l *link, o *origin) bool {
	v := &l.view(o).repair
	if v.lack.gone || !o.MaySplit() || planted.On(planted.DropBeyondHole) {
		return false
	}
	waited := r.now - max(v.lackSince, o.movedAt)
	claims := func(other *view) bool { return other.repair.lack.upto <= o.Upto && other.has > o.Upto }
	if r.anyView(o, claims) {
		return waited >= claimPatience
	}
	return waited >= gapPatience || r.policy().holesMayFill && o.Top().Awaited && o.Top().Low > 0
}
