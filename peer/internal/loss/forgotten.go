package loss

import (
	"cmp"
	"slices"
	"time"

	"hearsay/peer/planted"
)

// LastNumber is how far a publisher had come when the log forgot it. The zero value is that of an unknown publisher.
type LastNumber struct {
	Last      uint64        // the number of the last message that came
	Published time.Duration // when that message was published
	Lost      uint64        // the broadcast had given up the messages up to this one
	Uncertain bool          // the publisher is unknown, and may be one that the full table has dropped
	own       bool          // the publisher was this peer
	old       uint64        // see Claim.old
}

// lastNumbers is a table of forgotten publishers, in two generations.
type lastNumbers struct {
	newer map[uint64]LastNumber // takes new entries; when it is full, it replaces the older one
	older map[uint64]LastNumber
}

func (t *lastNumbers) find(publisher uint64) LastNumber {
	if n, ok := t.newer[publisher]; ok {
		return n
	}
	return t.older[publisher]
}

// keepLastNumber adds a publisher to the table of forgotten ones.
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

// since lists the last messages that were published since then, the oldest first. Those of this peer count only with own.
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

// Meet says that the log takes a publisher in, with the given claim. It returns how far the publisher had come before.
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

// Forget says that the log is about to forget a publisher, and that its messages are no longer read.
func (e *Evidence) Forget(log Log, handle Forgotten) {
	p := handle.Final()
	if p.Last > 0 || p.Lost > 0 || p.Claim.old > 0 && e.disks.inMesh {
		e.keepLastNumber(p)
	}
	if p.Last > 0 {
		e.addLoss(lossEvent{absence: p.last(), forgotten: handle})
		e.keepGone(p.last())
	}
	a, pending := p.claimed()
	switch {
	case !pending:
	case a.published < 0: // no neighbor offers history twice
		e.learnGone(log, a)
	default:
		e.expect(log, a)
	}
}
