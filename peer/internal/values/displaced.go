package values

import (
	"strings"

	"hearsay/peer/wire"
)

// A writer that moves between peers knows the order of its writes better than their versions do. That order cannot be a rule of
// the table, since with a second writer it is not transitive. So the table only sets aside a write that has lost to an earlier
// one of its writer, and a gateway sets it again.

const (
	// WriterHeader has WRITER:PLACE, a space, and anything. The places of one writer compare as texts.
	WriterHeader = "mqtt-writer"
	// maxDisplacedBytes bounds what is set aside: twice a large payload. A further write stays lost, and counts as superseded.
	maxDisplacedBytes = 9 << 20
)

// displaced is the writes that are set aside.
type displaced struct {
	byTopic map[string]*Value
	bytes   int
}

// writtenAfter reports whether two writes are of one writer, and the first is the later.
func writtenAfter(a, b []wire.Header) bool {
	later, _, _ := strings.Cut(Header(a, WriterHeader), " ")
	earlier, _, _ := strings.Cut(Header(b, WriterHeader), " ")
	return later > earlier && earlier != "" && strings.HasPrefix(earlier, later[:strings.IndexByte(later, ':')+1])
}

// Displaced has, by topic, the last write that has lost to an earlier one of its writer, which is still the value. It is read only.
func (t *Table) Displaced() map[string]*Value { return t.displaced.byTopic }

// Dismiss forgets a topic's displaced write.
func (t *Table) Dismiss(topic string) {
	if v := t.displaced.byTopic[topic]; v != nil {
		t.displaced.bytes -= v.weight
		delete(t.displaced.byTopic, topic)
	}
}

// noteWinner is called before a value replaces another, which may be nil.
func (t *Table) noteWinner(winner, old *Value) {
	if v := t.displaced.byTopic[winner.Topic]; v != nil && !writtenAfter(v.Headers, winner.Headers) {
		t.Dismiss(winner.Topic)
	}
	if old != nil && writtenAfter(old.Headers, winner.Headers) {
		t.setAside(new(*old))
	}
}

func (t *Table) setAside(loser *Value) {
	d := &t.displaced
	if v := d.byTopic[loser.Topic]; v != nil && !writtenAfter(loser.Headers, v.Headers) {
		return
	}
	t.Dismiss(loser.Topic)
	if d.bytes+loser.weight > maxDisplacedBytes {
		t.stats.Superseded++
		return
	}
	if d.byTopic == nil {
		d.byTopic = map[string]*Value{}
	}
	d.byTopic[loser.Topic] = loser
	d.bytes += loser.weight
}
