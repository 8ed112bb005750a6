package group

import (
	"fmt"
	"time"
)

// maxAbandonedRead is how many messages per shard are read to count the backlog of a temporary group that ends. It keeps the
// count from blocking the event loop.
const maxAbandonedRead = 1000

// reportAbandoned warns if a temporary group ends before it has handled all its messages. It counts that under the limit
// "group-ended".
func (g *group) reportAbandoned(now time.Time, last *Member) {
	count, exact := g.countBacklog(now, last)
	if count == 0 && exact {
		return
	}
	amount := fmt.Sprint(count)
	if !exact {
		amount += " or more"
	}
	g.peer.limits["group-ended"]++
	g.peer.cfg.Report(Report{Group: g.name, Err: fmt.Errorf("it has ended with its last member, so no member gets its unacknowledged and waiting messages (%s); "+
		"to keep them, give one of its MQTT clients a persistent session, or in Go leave Temporary out", amount)})
}

// countBacklog counts the messages after the group's saved positions that match a member's filters.
func (g *group) countBacklog(now time.Time, m *Member) (count int, exact bool) {
	log, start := g.peer.cfg.Log, &g.starts.all[0].record
	exact = true
	for i := range start.Shards {
		_, position := g.board.resume(start, i, g.board.reading(start, i, m.options.Topics, byWallClock))
		cursor := log.Peek(position)
		log.Select(&cursor, m.filters, false)
		for _, message := range log.Read(&cursor, nil, maxAbandonedRead) {
			if !message.Current && !message.Transient && !hasExpired(&message, now) && ShardOf(&message, start.Shards) == i {
				count++
			}
		}
		exact = exact && cursor.AtEnd() && !cursor.IsHeldBack()
	}
	return count, exact
}
