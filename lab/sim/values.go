package sim

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"hearsay/peer/journal"
	"hearsay/peer/wire"
)

// The judge of kept values. It has its own record of every write, and orders them itself.

// write is a message that set or deleted a value.
type write struct {
	topic   string
	version uint64
	origin  wire.Origin
	seq     uint64
	text    string
	by      string
}

func (x *write) String() string {
	switch {
	case x == nil:
		return "no value"
	case x.text == "":
		return fmt.Sprintf("the deletion in number %d of %s", x.seq, x.by)
	}
	return fmt.Sprintf("the value in number %d of %s", x.seq, x.by)
}

// beats reports whether x wins against another write of its topic, or against none.
func (x *write) beats(other *write) bool {
	return other == nil || cmp.Or(cmp.Compare(x.version, other.version), cmp.Compare(x.origin, other.origin), cmp.Compare(x.seq, other.seq)) > 0
}

// live is x, or nil if x is a deletion.
func (x *write) live() *write {
	if x == nil || x.text == "" {
		return nil
	}
	return x
}

// valueJudge is a World's record of writes.
type valueJudge struct {
	byID   map[string]*write
	topics []string
}

// valueReader is a program that follows values at one run of a peer.
type valueReader struct {
	cursor  journal.Reader
	current bool
	last    map[string]*write // by topic
}

// JudgeValues has every peer that starts from now on watched by two readers of values: one from its start, and one that asks
// for the current values once the peer knows them.
func (w *World) JudgeValues() { w.values = &valueJudge{byID: map[string]*write{}} }

// noteWrite records a write, which must replace the value that its peer has.
func (w *World) noteWrite(h *Host, head *wire.Head, seq uint64, text []byte) {
	j := w.values
	if j == nil {
		return
	}
	x := &write{head.Topic, head.Version, h.mesh.Self(), seq, string(text), h.Name}
	j.byID[wire.MessageID(x.origin, seq)] = x
	if !slices.Contains(j.topics, x.topic) {
		j.topics = append(j.topics, x.topic)
	}
	if got := j.table(h)[x.topic]; got != x.live() {
		w.violateAt(h, nil, 0, "ignored", fmt.Sprintf("%s has published %v, and has %v of %s", h.Name, x, got, x.topic))
	}
}

// table is the writes that a peer has as values, by topic.
func (j *valueJudge) table(h *Host) map[string]*write {
	table := map[string]*write{}
	for _, m := range h.Values() {
		table[m.Topic] = j.byID[m.ID()]
	}
	return table
}

// readValues has the host's readers of values read. They must get values as they were written, and none after a newer one.
func (h *Host) readValues() {
	if h.w.values == nil || h.sender != nil {
		return
	}
	log := h.mesh.Log()
	if len(h.valueReaders) == 0 || len(h.valueReaders) == 1 && h.KnowsValues() {
		r := &valueReader{cursor: log.Tail(true), current: len(h.valueReaders) == 1, last: map[string]*write{}}
		all, _ := wire.ParseFilter("#") // it is one
		log.Select(&r.cursor, []wire.Filter{all}, r.current)
		h.valueReaders = append(h.valueReaders, r)
	}
	for _, r := range h.valueReaders {
		for _, m := range log.Read(&r.cursor, nil, math.MaxInt) {
			x := h.w.values.byID[m.ID()]
			switch {
			case !m.Kept:
			case x == nil || x.topic != m.Topic || x.text != string(m.Text) || x.by != m.Name:
				h.w.violateAt(h, nil, 0, "unexpected", fmt.Sprintf("a reader at %s gets a value of %s that no peer wrote so", h.Name, m.Topic))
			case !x.beats(r.last[x.topic]):
				h.w.violateAt(h, nil, 0, "rollback", fmt.Sprintf("a reader at %s gets %v after %v", h.Name, x, r.last[x.topic]))
			default:
				r.last[x.topic] = x
			}
		}
	}
}

// holdsValues reports whether a host's values count: it stays, and others can reach it.
func (h *Host) holdsValues() bool { return h.longRunning() && !h.firewalled }

// Disagreement returns a function that is a violation as long as peers or their readers differ in a value, or agree on one
// that is older than what one of them has by now, or has acknowledged.
func (w *World) Disagreement() func() *Violation {
	newest := map[string]*write{}
	for _, h := range w.hosts {
		if !h.holdsValues() {
			continue
		}
		known := slices.Collect(maps.Values(w.values.table(h)))
		for _, r := range h.valueReaders {
			known = slices.AppendSeq(known, maps.Values(r.last))
		}
		for _, x := range known {
			if x.beats(newest[x.topic]) {
				newest[x.topic] = x
			}
		}
	}
	for _, x := range w.values.byID {
		if w.onDisk(x.origin, x.seq) && x.beats(newest[x.topic]) {
			newest[x.topic] = x
		}
	}
	return func() *Violation {
		var agreed map[string]*write
		var first *Host
		for _, h := range w.hosts {
			if !h.holdsValues() {
				continue
			}
			table := w.values.table(h)
			if first == nil {
				first = h
				agreed = table
			}
			for _, topic := range w.values.topics {
				if table[topic] != agreed[topic] {
					return &Violation{Rule: "disagree", Host: h, What: fmt.Sprintf("of %s, %s has %v, and %s has %v", topic, h.Name, table[topic], first.Name, agreed[topic])}
				}
			}
		}
		if first == nil {
			return nil
		}
		return cmp.Or(w.values.reverted(agreed, newest), w.readersBehind(agreed))
	}
}

// reverted is a violation if a value that all agree on is older than the newest that was known.
func (j *valueJudge) reverted(agreed, newest map[string]*write) *Violation {
	for _, topic := range j.topics {
		got, want := agreed[topic], newest[topic]
		if want == nil || got == want.live() || got != nil && got.beats(want) || got == nil && j.deletedAfter(want) {
			continue
		}
		return &Violation{Rule: "reverted", What: fmt.Sprintf("of %s, all peers have %v, and one had %v", topic, got, want)}
	}
	return nil
}

func (j *valueJudge) deletedAfter(x *write) bool {
	for _, other := range j.byID {
		if other.topic == x.topic && other.text == "" && other.beats(x) {
			return true
		}
	}
	return false
}

// readersBehind is a violation if a reader has not ended on the value that all peers have. One that did not ask for the current
// values need not have heard of a topic.
func (w *World) readersBehind(agreed map[string]*write) *Violation {
	for _, h := range w.hosts {
		for _, r := range h.valueReaders {
			for _, topic := range w.values.topics {
				last := r.last[topic]
				if h.holdsValues() && (r.current || last != nil) && last.live() != agreed[topic] {
					return &Violation{Rule: "outdated", Host: h, What: fmt.Sprintf("of %s, a reader at %s has %v, and the peers have %v", topic, h.Name, last, agreed[topic])}
				}
			}
		}
	}
	return nil
}
