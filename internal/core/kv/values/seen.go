package values

import "maps"

// Seen records, for each topic, the last value that one reader has received. The zero value is empty.
type Seen struct {
	stamps map[string]Stamp
}

// Last returns the stamp of the topic's value that the reader last received, and whether there is such a value.
func (s *Seen) Last(topic string) (Stamp, bool) {
	stamp, ok := s.stamps[topic]
	return stamp, ok
}

// Empty reports whether the reader has not received any value.
func (s *Seen) Empty() bool { return len(s.stamps) == 0 }

// Note records that the reader receives a value. When most entries are for topics that t no longer has, Note drops those
// entries.
func (s *Seen) Note(t *Table, topic string, stamp Stamp) {
	if s.stamps == nil {
		s.stamps = map[string]Stamp{}
	}
	if len(s.stamps) > 2*t.Len()+MaxValues {
		maps.DeleteFunc(s.stamps, func(topic string, _ Stamp) bool { return t.Get(topic) == nil })
	}
	s.stamps[topic] = stamp
}
