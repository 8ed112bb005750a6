package nemesis_test

import (
	"maps"
	"slices"
	"time"
)

// The promises of docs/topics.md, "Kept values".
const (
	// The peers agree on a value, or on none, although a later write was acknowledged.
	valueLost rule = "value lost"
	// A peer or a mirror ends on another value than the first peer, or does not answer.
	diverged rule = "diverged"
	// A mirror gets a value after a newer one.
	wentBack rule = "went back"
)

// concurrentWithin is how far apart two writes may be, and still win in either order. Peers know a value's age only roughly.
const concurrentWithin = time.Second

// A table is the values that a peer or a mirror has at the end.
type table struct {
	Holder string
	Values map[string]delivery // by topic; nil if the peer gave no answer
}

// precedes reports whether a write was acknowledged well before another began.
func (w write) precedes(later write) bool {
	return w.acknowledged() && w.Acknowledged+concurrentWithin < later.Begun
}

// payload is the text of the write's message.
func (w write) payload() string {
	if w.Deletes {
		return ""
	}
	return w.Text
}

// checkValues returns the anomalies that concern kept values.
func checkValues(h history) []anomaly {
	var found []anomaly
	byID := map[string]write{}
	for _, w := range h.ValueWrites {
		for _, id := range w.IDs {
			byID[id] = w
		}
		if len(slices.Compact(slices.Clone(w.IDs))) > 1 {
			found = append(found, anomaly{publishedTwice, "writer " + w.Writer, w.Text})
		}
	}
	for _, r := range slices.Concat(h.Readings, h.Mirrors) {
		found = append(found, checkWritten(byID, r.Reader, r.Got)...)
	}
	tables := slices.Clone(h.Tables)
	for _, r := range h.Mirrors {
		found = append(found, checkRising(byID, r)...)
		tables = append(tables, r.table())
	}
	for _, t := range h.Tables {
		found = append(found, checkWritten(byID, t.Holder, slices.Collect(maps.Values(t.Values)))...)
	}
	if len(h.Tables) > 0 {
		found = append(found, checkWinners(h.ValueWrites, h.Tables[0])...)
		found = append(found, checkAgreement(h.ValueWrites, tables)...)
	}
	return found
}

// checkWritten demands that each kept message is the acknowledged one of a write.
func checkWritten(byID map[string]write, witness string, got []delivery) []anomaly {
	var found []anomaly
	for _, d := range got {
		if w, written := byID[d.ID]; d.Kept && (!written || w.Topic != d.Topic || w.payload() != d.Text) {
			found = append(found, anomaly{invented, witness, d.Topic + "=" + d.Text})
		}
	}
	return found
}

// checkRising demands that a mirror never goes back: neither by the versions, nor by the test's own clock.
func checkRising(byID map[string]write, r reading) []anomaly {
	var found []anomaly
	last := map[string]delivery{}
	for _, d := range r.Got {
		before, seen := last[d.Topic]
		rises := d.Version > before.Version || seen && d.ID == before.ID // a kill may repeat the last one
		if !rises || seen && byID[d.ID].precedes(byID[before.ID]) {
			found = append(found, anomaly{wentBack, r.Reader, d.Topic + "=" + d.Text})
		}
		last[d.Topic] = d
	}
	return found
}

// table is what a program has that applies each line as it comes.
func (r reading) table() table {
	t := table{Holder: r.Reader, Values: map[string]delivery{}}
	for _, d := range r.Got {
		t.Values[d.Topic] = d
		if d.Text == "" {
			delete(t.Values, d.Topic)
		}
	}
	return t
}

// checkWinners demands that each topic ends on a write that no acknowledged one followed.
func checkWinners(writes []write, t table) []anomaly {
	var found []anomaly
	for _, topic := range topicsOf(writes) {
		rivals := slices.DeleteFunc(slices.Clone(writes), func(w write) bool { return w.Topic != topic })
		mayWin := func(w write) bool {
			followed := slices.ContainsFunc(rivals, func(later write) bool { return later.acknowledged() && w.precedes(later) })
			return w.payload() == t.Values[topic].Text && !followed
		}
		if slices.ContainsFunc(rivals, write.acknowledged) && !slices.ContainsFunc(rivals, mayWin) {
			found = append(found, anomaly{valueLost, t.Holder, topic})
		}
	}
	return found
}

// checkAgreement compares all tables with the first.
func checkAgreement(writes []write, tables []table) []anomaly {
	var found []anomaly
	for _, t := range tables {
		for _, topic := range topicsOf(writes) {
			if t.Values == nil || t.Values[topic].ID != tables[0].Values[topic].ID {
				found = append(found, anomaly{diverged, t.Holder, topic})
			}
		}
	}
	return found
}

func topicsOf(writes []write) (topics []string) {
	for _, w := range writes {
		topics = append(topics, w.Topic)
	}
	slices.Sort(topics)
	return slices.Compact(topics)
}
