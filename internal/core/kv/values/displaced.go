package values

import (
	"strings"

	"hearsay/internal/core/wire"
)

// A writer that moves between peers knows the order of its own writes better than their versions do. The table cannot sort by
// that order, because with a second writer the order is not transitive. So when a write loses to an earlier write of the same
// writer, the table only stores the loser as "displaced". A gateway, such as the MQTT server, then publishes it again.

const (
	// WriterHeader identifies a writer and the order of its writes. Its value is WRITER:PLACE, then a space and any text. The
	// PLACE strings of one writer sort in the order of its writes.
	WriterHeader = "mqtt-writer"
	// maxDisplacedBytes limits the total size of the displaced writes to twice a large payload. A write that does not fit is
	// lost, and counts as superseded.
	maxDisplacedBytes = 9 << 20
)

// displaced holds the writes that lost to an earlier write of the same writer.
type displaced struct {
	byTopic map[string]*Value
	bytes   int
}

// writtenAfter reports whether the writes with the headers a and b have the same writer, and a was written after b.
func writtenAfter(a, b []wire.Header) bool {
	later, _, _ := strings.Cut(Header(a, WriterHeader), " ")
	earlier, _, _ := strings.Cut(Header(b, WriterHeader), " ")
	return later > earlier && earlier != "" && strings.HasPrefix(earlier, later[:strings.IndexByte(later, ':')+1])
}

// Displaced returns, by topic, the latest write that lost to an earlier write of the same writer. That earlier write is still
// the topic's value. The caller must not change the map.
func (t *Table) Displaced() map[string]*Value { return t.displaced.byTopic }

// Dismiss forgets a topic's displaced write.
func (t *Table) Dismiss(topic string) {
	if v := t.displaced.byTopic[topic]; v != nil {
		t.displaced.bytes -= v.weight
		delete(t.displaced.byTopic, topic)
	}
}

// noteWinner updates the displaced writes. It is called before winner replaces old, which may be nil.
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
