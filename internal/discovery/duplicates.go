package discovery

import (
	"bytes"
	"slices"
	"time"
)

const (
	// duplicatesWithin is how long after an announcement an identical datagram counts as its duplicate.
	duplicatesWithin = time.Second
	// recentSenders is the number of recent announcements from this host that are remembered. If more local peers announce at
	// the same time, some duplicates are not filtered.
	recentSenders = 8
)

// duplicates filters the announcements of other peers on this host, which arrive once on each
// network interface. Only the first copy is kept, because a sender uses its best interface first.
// The later copies come from addresses such as that of a Docker bridge. We would store those
// addresses and pass them on to other hosts, which cannot reach them.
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
		first.at = now // same source address, so this is a new announcement with the same content
		return false
	}
	d.Data = slices.Clone(d.Data) // copy the data, because the caller passes the original on
	c.recent[c.next] = firstDatagram{d, now}
	c.next = (c.next + 1) % recentSenders
	return false
}
