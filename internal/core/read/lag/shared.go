package lag

import "hearsay/internal/core/log/journal"

// sharedCount counts the backlogs of many MQTT sessions in one pass over the log. It may last for
// several measurements.
type sharedCount struct {
	scan    journal.SharedScan
	joining []*Gauge  // gauges that are not yet in the scan
	members []*member // gauges that have joined the scan
	leaving []*member // members that must leave the scan before it continues

	following int // how many members have not left the scan
}

// member is one gauge of a sharedCount.
type member struct {
	journal.Follower
	gauge     *Gauge
	matches   int  // how many messages the scan has offered
	dismissed bool // the member has been put in sharedCount.leaving
}

// step does one small piece of work. It may release a gauge, which must finish its count alone.
func (c *sharedCount) step(log *journal.Log) (released *Gauge, waits bool) {
	switch {
	case len(c.joining) > 0:
		g := pop(&c.joining)
		if !g.open(log) {
			return g, false
		}
		c.join(log, g)
	case len(c.leaving) > 0:
		m := pop(&c.leaving)
		c.scan.Leave(log, &m.Follower)
		c.following--
		return m.gauge, false
	default:
		// Members leave one at a time, and the scan follows new messages for those that remain.
		var atEnd bool
		atEnd, waits = c.scan.Step(log, stepScan)
		if atEnd {
			c.dismiss(pop(&c.members))
		}
	}
	return nil, waits
}

func (c *sharedCount) done() bool { return len(c.joining) == 0 && c.following == 0 }

func (c *sharedCount) join(log *journal.Log, g *Gauge) {
	m := &member{gauge: g}
	m.Reader = g.cursor
	m.Take = func(list []journal.Message) {
		if len(list) > 0 && !g.ended {
			g.add(log, list)
		}
		// A session that has already read its many matches would only slow the others down.
		m.matches++
		if g.ended || m.matches >= MaxCount {
			c.dismiss(m)
		}
	}
	c.scan.Add(log, &m.Follower)
	c.members = append(c.members, m)
	c.following++
}

func (c *sharedCount) dismiss(m *member) {
	if !m.dismissed {
		m.dismissed = true
		c.leaving = append(c.leaving, m)
	}
}

// pop removes the first element of a queue, and returns it.
func pop[T any](queue *[]*T) *T {
	first := (*queue)[0]
	(*queue)[0] = nil
	*queue = (*queue)[1:]
	return first
}
