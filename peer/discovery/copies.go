package discovery

import (
	"bytes"
	"slices"
	"time"
)

const (
	// copiesWithin is how long after the first copy of an announcement the others may be read.
	copiesWithin = time.Second
	// recentSenders is of how many peers of this machine the copies may be mixed. Of more, some copies are handed on.
	recentSenders = 8
)

// copies recognises the copies of an announcement from another peer of this machine, which we hear once on each interface. The
// first has the sender's most promising address. The others would fill the table of candidates with the addresses of
// bridges, and other machines would be told to dial those.
type copies struct {
	recent [recentSenders]firstCopy
	next   int
}

type firstCopy struct {
	Datagram
	at time.Time
}

// repeats reports whether d is a further copy of a recent announcement.
func (c *copies) repeats(members []*member, d Datagram, now time.Time) bool {
	local := slices.ContainsFunc(members, func(p *member) bool { return slices.Contains(p.addrs, d.From.Addr()) })
	if !local || d.Own || d.Unicast {
		return false
	}
	for i := range c.recent {
		first := &c.recent[i]
		if first.From.Port() != d.From.Port() || !bytes.Equal(first.Data, d.Data) || now.Sub(first.at) >= copiesWithin {
			continue
		}
		if first.From != d.From {
			return true
		}
		first.at = now // the same again, in a new announcement
		return false
	}
	d.Data = slices.Clone(d.Data) // the receiver owns the original
	c.recent[c.next] = firstCopy{d, now}
	c.next = (c.next + 1) % recentSenders
	return false
}
