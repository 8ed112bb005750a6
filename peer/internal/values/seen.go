package values

import "maps"

// Seen is the last value that one reader got of each topic. The zero value is empty.
type Seen struct {
	stamps map[string]Stamp
}

// Last returns the stamp of the value that the reader has of a topic, and whether it has one.
func (s *Seen) Last(topic string) (Stamp, bool) {
	stamp, ok := s.stamps[topic]
	return stamp, ok
}

// Empty reports whether the reader has got no value.
func (s *Seen) Empty() bool { return len(s.stamps) == 0 }

// Note notes that the reader gets a value. Topics that t no longer has are dropped when they are the most.
func (s *Seen) Note(t *Table, topic string, stamp Stamp) {
	if s.stamps == nil {
		s.stamps = map[string]Stamp{}
	}
	if len(s.stamps) > 2*t.Len()+MaxValues {
		maps.DeleteFunc(s.stamps, func(topic string, _ Stamp) bool { return t.Get(topic) == nil })
	}
	s.stamps[topic] = stamp
}
