package values

import (
	"strings"

	"hearsay/internal/core/wire"
)

// A client may write A at one peer, reconnect, and write B at another. If the peers' clocks differ, A can get the higher
// version and win. The client's own order (WriterHeader) shows that B is later. But the table cannot sort by that order: mixed
// with the versions of a second client, it is not transitive. So the table keeps A, and stores B as "displaced". A gateway,
// such as the MQTT server, then publishes B again.

const (
	// WriterHeader is the header that says which client wrote a value, and in which order. Its value has the form "WRITER:PLACE
	// TEXT". Of two writes with the same WRITER, the one whose PLACE sorts higher was written later. The table ignores TEXT.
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

// Displaced returns the writes that should be published again, by topic. Each lost to an earlier write of the same client,
// because the earlier write has the higher version and is still the topic's value. The caller must not change the map.
func (t *Table) Displaced() map[string]*Value { return t.displaced.byTopic }

// Dismiss removes a topic's entry from the map that [Table.Displaced] returns.
func (t *Table) Dismiss(topic string) {
	if v := t.displaced.byTopic[topic]; v != nil {
		t.displaced.bytes -= v.weight
		delete(t.displaced.byTopic, topic)
	}
}

// noteWinner is called before winner replaces old, which may be nil. If the same client wrote old after winner, noteWinner adds
// old to t.displaced. It removes the topic's existing entry there, unless that entry was also written after winner.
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
