package mqtt

import (
	"cmp"
	"slices"
	"time"

	"hearsay/internal/core/read/readers"
	"hearsay/internal/core/wire"
	"hearsay/peer/node"
)

// Events and transient messages have no order between them. Only a will gets one: it names its client's last message in the other
// lane. A general rule would stall subscribers behind each transient message that is lost.

const (
	// overtakeAfter is how long a will waits while nothing comes that it waits for.
	overtakeAfter = 2 * time.Second
	earlierPoll   = 10 * time.Millisecond
	// maxHeld and maxHeldBytes bound the messages that wait behind a will. At the limit it goes out.
	maxHeld      = 4 * readers.ReadAhead
	maxHeldBytes = 4 << 20
)

// sendBatch sends messages of the feed.
func (s *sender) sendBatch(batch []node.Message) {
	var patience time.Time // shared, since one loss may concern many wills
	for ; len(batch) > 0 && s.ctx.Err() == nil; batch = batch[1:] {
		if header(&batch[0], headerAfter) != "" && !batch[0].Current {
			patience = cmp.Or(patience, time.Now().Add(overtakeAfter))
			batch = s.sendEarlier(slices.Clone(batch), patience)
		}
		s.sendNext(&batch[0])
	}
}

// sendEarlier sends what must come before the will that begins held, and returns the rest.
func (s *sender) sendEarlier(held []node.Message, patience time.Time) []node.Message {
	origin, seq, _ := wire.ParseMessageID(header(&held[0], headerAfter)) // a bad one waits for nothing
	expired := !held[0].Transient && ageOf(&held[0], s.server.core.Now()) > node.MaxAskFor
	for complete := false; ; {
		before := len(held)
		if held = s.sendUpTo(held, origin, seq); len(held) < before {
			patience = time.Now().Add(overtakeAfter)
		}
		if complete || len(held) >= maxHeld || textBytes(held) >= maxHeldBytes || s.ctx.Err() != nil {
			return held
		}
		queued := 0
		s.server.onLoop(func(time.Time) {
			arrived := expired || s.server.core.Log.Ends()[origin] >= seq
			s.server.core.WithReader(s.feed, func(r *readers.Reader) {
				complete = arrived && r.AtEnd()
				queued = r.Queued()
			})
		})
		switch {
		case queued > 0:
			more, _ := s.feed.Next(s.ctx) // it does not wait
			s.catchUp()
			held = append(held, more...)
		case complete || time.Now().After(patience):
			return held
		default:
			s.out.flush(writeSize)
			sleep(s.ctx, earlierPoll)
		}
	}
}

func textBytes(list []node.Message) (sum int) {
	for i := range list {
		sum += len(list[i].Text)
	}
	return sum
}

// sendUpTo sends the messages of the other lane than the first, in their order, up to a number of an origin. It returns the rest.
func (s *sender) sendUpTo(held []node.Message, origin wire.Origin, seq uint64) []node.Message {
	last := 0
	for i := range held {
		if held[i].Origin == origin && held[i].Seq <= seq && !held[i].Current {
			last = i
		}
	}
	rest := held[:1]
	for i := 1; i <= last; i++ {
		m := &held[i]
		if m.Transient == held[0].Transient {
			rest = append(rest, *m)
			continue
		}
		for k := range rest {
			if m.Kept && rest[k].Kept && rest[k].Topic == m.Topic { // the feed gives a topic's values in rising order
				withhold(&rest[k])
			}
		}
		s.sendNext(m)
	}
	return append(rest, held[last+1:]...)
}
