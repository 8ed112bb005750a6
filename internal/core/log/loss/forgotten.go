package loss

import (
	"cmp"
	"slices"
	"time"

	"hearsay/internal/core/planted"
)

// LastNumber is what the peer remembers of a publisher after the log has removed (forgotten) it
// from its table of publishers. The zero value describes an unknown publisher.
type LastNumber struct {
	Last      uint64        // the sequence number of the last message that arrived
	Published time.Duration // when the last message was published
	Lost      uint64        // the broadcast layer had stopped waiting for the messages up to this sequence number
	Uncertain bool          // the publisher is unknown, but its entry may have been dropped when the table was full
	own       bool          // the publisher was this peer
	old       uint64        // the value of Claim.old, in case the publisher returns
}

// lastNumbers remembers the last sequence number of each publisher that the log has removed. It
// uses two maps, so that it can drop the older half of its entries in one step when it is full.
type lastNumbers struct {
	newer map[uint64]LastNumber // receives new entries; when it is full, it replaces the map older
	older map[uint64]LastNumber
}

func (t *lastNumbers) find(publisher uint64) LastNumber {
	if n, ok := t.newer[publisher]; ok {
		return n
	}
	return t.older[publisher]
}

// keepLastNumber adds a publisher to the table of forgotten publishers.
func (e *Evidence) keepLastNumber(p Publisher) {
	t := &e.forgotten
	if t.newer == nil || len(t.newer) == e.limits.forgotten/2 {
		if len(t.older) > 0 {
			e.overflow(limitForgotten)
		}
		for _, n := range t.older {
			if n.Last > 0 {
				e.watermark.raise(n.Published)
			}
		}
		t.older = t.newer
		t.newer = map[uint64]LastNumber{}
	}
	t.newer[p.ID] = LastNumber{Last: p.Last, Published: p.Published, Lost: p.Lost, own: p.Own, old: p.Claim.old}
}

// since lists the last message of each forgotten publisher, oldest first, if that message was
// published at or after the given time. It includes this peer's own messages only if own is true.
func (t *lastNumbers) since(since time.Duration, own bool) []absence {
	var list []absence
	for _, generation := range []map[uint64]LastNumber{t.newer, t.older} {
		for publisher, n := range generation {
			if n.Published >= since && (own || !n.own) && !planted.On(planted.SilentForgetting) {
				list = append(list, absence{publisher: publisher, seq: n.Last, published: n.Published})
			}
		}
	}
	slices.SortFunc(list, func(a, b absence) int {
		return cmp.Or(cmp.Compare(a.published, b.published), cmp.Compare(a.publisher, b.publisher))
	})
	return list
}

// Meet is called when the log adds a publisher to its table, and initializes claim, the record of
// what neighbors announce of that publisher. If the log has had the publisher before, Meet returns
// its last sequence number, so that its messages are not delivered twice.
func (e *Evidence) Meet(publisher uint64, claim *Claim) LastNumber {
	before := e.forgotten.find(publisher)
	claim.givenUp = before.Lost
	claim.old = before.old
	if e.disks.inMesh {
		claim.Restore(e.absences.gone.seq(publisher))
	}
	before.Uncertain = before.Last == 0 && e.Overflows()[limitForgotten] > 0
	return before
}

// Forget is called just before the log forgets a publisher. Readers can no longer read that
// publisher's messages.
func (e *Evidence) Forget(log Log, handle Forgotten) {
	p := handle.Final()
	if p.Last > 0 || p.Lost > 0 || p.Claim.old > 0 && e.disks.inMesh {
		e.keepLastNumber(p)
	}
	if p.Last > 0 {
		e.addLoss(lossEvent{absence: p.last(), forgotten: handle})
		e.keepGone(e.reopenMisdated(p.last()))
	}
	a, pending := p.claimed()
	switch {
	case !pending:
	case a.published < 0: // only backfill could bring this old message, and neighbors offer backfill only once
		e.learnGone(log, a)
	default:
		e.expect(log, a)
	}
}
