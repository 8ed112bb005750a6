package journal

import (
	"slices"

	"hearsay/peer/internal/topic"
	"hearsay/peer/internal/values"
	"hearsay/peer/wire"
)

// filterSet is the filters of a reader that changes them, and may have thousands. Both of its cursors share it.
type filterSet struct{ topic.Set[wire.Filter] }

func newFilterSet() *filterSet { return new(filterSet) }

func (s *filterSet) match(topic string) (found bool) {
	s.Match(topic, func(f wire.Filter) { found = found || f.Match(topic) })
	return found
}

// selects reports whether the reader wants a topic.
func (s *selection) selects(topic string, hidden bool) bool {
	if s.changing != nil {
		return s.changing.match(topic)
	}
	return matches(s.filters, topic, hidden)
}

// eachFilter yields the reader's filters.
func (s *selection) eachFilter(yield func(wire.Filter) bool) {
	if s.changing == nil {
		slices.Values(s.filters)(yield)
		return
	}
	for _, f := range s.changing.All() {
		if !yield(f) {
			return
		}
	}
}

// Refilter changes the filters of a reader that was given none by Select. From the first call on, it gets only what they match.
func (r *Reader) Refilter(add, remove []wire.Filter) {
	s := &r.selection
	if s.changing == nil {
		s.changing = newFilterSet()
		s.filters = []wire.Filter{} // nil would select plain messages
	}
	for _, f := range remove {
		s.changing.Remove(f.String())
		r.inRouters(func(t *Router, cursor *Reader) { t.filters.Remove(f.String(), cursor) })
	}
	for _, f := range add {
		if s.changing.Add(f) {
			r.inRouters(func(t *Router, cursor *Reader) { t.filters.Add(f.String(), cursor) })
		}
	}
}

// inRouters calls do for each cursor of r that a router serves.
func (r *Reader) inRouters(do func(*Router, *Reader)) {
	for _, cursor := range [2]*Reader{r, r.lane} {
		if cursor != nil && cursor.selection.router != nil {
			do(cursor.selection.router, cursor)
		}
	}
}

// AtEnd reports whether the last Read has left nothing for r.
func (r *Reader) AtEnd() bool { return r.selection.atEnd }

// Ends lists the last message of each origin, in both lanes.
func (g *Log) Ends() map[wire.Origin]uint64 {
	ends := map[wire.Origin]uint64{}
	for log := g; log != nil; log = log.lane {
		for o := range log.all {
			if o.Upto > 0 {
				ends[o.ID] = o.Upto
			}
		}
	}
	return ends
}

// ValuesOfMany is Values for any number of filters, and returns none without any.
func (g *Log) ValuesOfMany(filters []wire.Filter) (list []Message) {
	add := func(v *values.Value) {
		if v != nil && !v.Deleted() {
			list = append(list, g.messageOf(v))
			list[len(list)-1].Current = true
		}
	}
	hasWildcard := func(f wire.Filter) bool { return wire.CheckTopic(f.String()) != nil }
	scan := slices.ContainsFunc(filters, hasWildcard)
	set := newFilterSet()
	for _, f := range filters {
		if set.Add(f) && !scan {
			add(g.table.Get(f.String()))
		}
	}
	if !scan {
		return list
	}
	for _, v := range g.table.Since(0) {
		if !v.Replaced && set.match(v.Topic) {
			add(v)
		}
	}
	return list
}

// Earlier returns the last messages that the publisher of m sent before it, and that match a filter: so many at most, in order.
func (g *Log) Earlier(m *Message, filter wire.Filter, most int) (list []Message) {
	for log := g; log != nil; log = log.lane {
		for o := range log.all {
			if o.ID == m.Origin {
				list = log.appendEarlier(list, o, m.Seq, filter, most)
			}
		}
	}
	slices.Reverse(list)
	return list
}

func (g *Log) appendEarlier(list []Message, o *Origin, before uint64, filter wire.Filter, most int) []Message {
	for p, e := range g.Back(o) {
		if len(list) >= most {
			break
		}
		if e.Seq < before && e.head > 0 {
			c, _ := g.At(p)
			list = g.appendMatch(list, o, c, e, filter)
		}
	}
	return list
}

func (g *Log) appendMatch(list []Message, o *Origin, c *Chunk, e *Entry, filter wire.Filter) []Message {
	raw := Reader{selection: selection{raw: true}}
	m := Message{Origin: o.ID, Seq: e.Seq, Name: o.Name, Hops: int(e.Hops), Text: c.Text(e), Transient: g.transient}
	g.dateMessage(&m, e.Published)
	if g.selects(&raw, &m, c, e) && !m.Copy && filter.Match(m.Topic) {
		list = append(list, m)
	}
	return list
}

// Expired reports whether m is the deletion that a value became when its time to live ended.
func (m *Message) Expired() bool { return m.expired }
