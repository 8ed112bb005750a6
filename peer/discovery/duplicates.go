package discovery

import (
	"bytes"
	"slices"
	"time"
)

const (
	// duplicatesWithin is how long after an announcement its duplicates may be read.
	duplicatesWithin = time.Second
	// recentSenders is of how many peers of this machine the duplicates may be mixed. Of more, some duplicates are handed on.
	recentSenders = 8
)

// duplicates recognises an announcement from another peer of this machine, which we hear once on each interface. The
// first has the sender's most promising address. The others would fill the table of candidates with the addresses of
// bridges, and other machines would be told to dial those.
type duplicates struct {
	recent [recentSenders]firstDatagram
	next   int
}

type firstDatagram struct {
	Datagram
	at time.Time
}

// repeats reports whether d is a duplicate of a recent announcement.
func (c *duplicates) repeats(members []*member, d Datagram, now time.Time) bool {
	local := slices.ContainsFunc(members, func(p *member) bool { return slices.Contains(p.addrs, d.From.Addr()) })
	if !local || d.Own || d.Unicast {
		return false
	}
	for i := range c.recent {
		first := &c.recent[i]
		if first.From.Port() != d.From.Port() || !bytes.Equal(first.Data, d.Data) || now.Sub(first.at) >= duplicatesWithin {
			continue
		}
		if first.From != d.From {
			return true
		}
		first.at = now // the same again, in a new announcement
		return false
	}
	d.Data = slices.Clone(d.Data) // the receiver owns the original
	c.recent[c.next] = firstDatagram{d, now}
	c.next = (c.next + 1) % recentSenders
	return false
}
