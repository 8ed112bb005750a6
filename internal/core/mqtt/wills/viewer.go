package wills

import (
	"bytes"
	"maps"
	"slices"
	"time"
)

// maxShown limits how many wills a viewer remembers that are no longer due and still await a birth message. Further wills
// are forgotten. The reader then gets their birth messages only at the time they are published.
const maxShown = 1024

// Shown is a will that was delivered to a reader. Sessions store it as JSON, so fields may only be added.
type Shown struct {
	Topic     string `json:"topic"`
	Source    Source `json:"source"`
	Retained  bool   `json:"retained,omitempty"`
	Published bool   `json:"published,omitempty"` // The client's own peer published the will.
	Awaits    bool   `json:"awaits,omitempty"`    // A birth message would cancel the will.
	// The reader may have missed the will, or has since received an earlier birth message.
	Unsure bool `json:"unsure,omitempty"`

	// ID and Text are set for a published will, so that it can be delivered again.
	ID   string `json:"id,omitempty"`
	Text []byte `json:"text,omitempty"`

	at      time.Time // when the will was due; zero if that is unknown
	pending bool      // the reader has not confirmed it
}

func (e *Entry) shown() Shown {
	return Shown{Topic: e.Will.Topic, Source: e.source, Retained: e.Will.Keep, Awaits: true, at: e.DueAt}
}

// Notice is something to deliver to a reader. If Entry is set, it is that entry's will or birth message. If Again is set, it
// is a repeat of a published will. Otherwise it is the current value of Topic.
type Notice struct {
	Topic string
	Entry *Entry
	Birth bool
	Again *Shown
	At    time.Time // At is when the will was due, even if the notice retracts the will. It is zero if unknown.
}

// Viewer tracks which wills one reader has been shown.
type Viewer struct {
	// Changed is set when the result of Save changes.
	Changed bool

	board    *Board
	revision uint64 // revision is the board's revision at the viewer's last update.
	byTopic  map[string][]Shown
	answered []Shown // answered holds the last maxShown wills whose retraction the reader has not acknowledged.
}

// Viewer returns a Viewer for a reader that has already been shown the given wills, at any peer.
func (b *Board) Viewer(shown []Shown) *Viewer {
	v := &Viewer{board: b}
	for _, s := range shown {
		v.put(s)
	}
	v.Changed = false
	return v
}

// Recall adds the wills that the reader was shown while another viewer served it.
func (v *Viewer) Recall(shown []Shown) {
	v.revision = 0
	for _, s := range shown {
		if v.index(&s) < 0 {
			s.Unsure = !s.Published
			v.put(s)
		}
	}
}

// index returns the position of s among the wills of its topic, or -1. All retained wills of a topic share one position.
func (v *Viewer) index(s *Shown) int {
	return slices.IndexFunc(v.byTopic[s.Topic], func(other Shown) bool {
		return other.Retained == s.Retained && (s.Retained || other.Source == s.Source)
	})
}

func (v *Viewer) put(s Shown) {
	v.Changed = true
	if v.byTopic == nil {
		v.byTopic = map[string][]Shown{}
	}
	if i := v.index(&s); i >= 0 {
		v.byTopic[s.Topic][i] = s
	} else {
		v.byTopic[s.Topic] = append(v.byTopic[s.Topic], s)
	}
}

// sift removes the wills of topic for which keep returns false. keep may modify the wills.
func (v *Viewer) sift(topic string, keep func(*Shown) bool) {
	list := v.byTopic[topic]
	kept := list[:0]
	for i := range list {
		if keep(&list[i]) {
			kept = append(kept, list[i])
			continue
		}
		v.Changed = true
		v.answered = append(v.answered[max(len(v.answered)+1-maxShown, 0):], list[i])
	}
	if len(kept) == 0 {
		delete(v.byTopic, topic)
	} else {
		v.byTopic[topic] = kept
	}
}

// Show records that the will of e is delivered to the reader. It returns false if the reader certainly has that will
// already.
func (v *Viewer) Show(e *Entry) bool {
	s := e.shown()
	if i := v.index(&s); i >= 0 && v.byTopic[s.Topic][i].Source == s.Source && !v.byTopic[s.Topic][i].Unsure {
		return false
	}
	s.pending = true
	v.put(s)
	return true
}

// GotValue records that the reader receives a value of topic, from the table or from the log. That replaces a retained will.
func (v *Viewer) GotValue(topic string) {
	if len(v.byTopic) > 0 {
		v.sift(topic, func(s *Shown) bool { return !s.Retained })
	}
	if v.board.Cover(topic) != nil {
		v.revision = 0
	}
}

// GotMarked records that the reader receives a birth message, or a published will that no value retracts. It reports whether
// the reader was already shown that will.
func (v *Viewer) GotMarked(topic, id string, text []byte, m Mark, published time.Time) (repeated bool) {
	v.revision = 0
	if m.Kind == Birth {
		v.sift(topic, func(s *Shown) bool {
			s.Awaits = s.Awaits && !m.follows(s.Source)
			s.Unsure = s.Unsure || s.Awaits && (s.Source == m.Source || s.Source.follows(m.Source))
			return s.Retained || s.Published || s.Source != m.Source // A will that is still due must be delivered again.
		})
		return false
	}
	s := Shown{Topic: topic, Source: m.Source, Published: true, Awaits: m.Kind == Death, ID: id, Text: bytes.Clone(text), at: published}
	i := v.index(&s)
	if i >= 0 {
		before := &v.byTopic[topic][i]
		repeated = !before.Published && !before.Unsure && before.Awaits
		if before.Published && before.at.After(s.at) { // Another feed of the same reader has delivered it.
			s.at = before.at
		}
	}
	if i >= 0 || s.Awaits || v.board.stands(&s) {
		v.put(s)
	}
	return repeated
}

// Behind reports whether Update may have something to do.
func (v *Viewer) Behind() bool { return v.revision != v.board.revision }

// Update returns the wills and retractions to deliver to the reader. Call it once the reader has received all of its peer's
// messages.
func (v *Viewer) Update(selects func(topic string) bool) (notices []Notice) {
	b := v.board
	if !v.Behind() {
		return nil
	}
	v.revision = b.revision
	for _, e := range b.due {
		topic := e.Will.Topic
		if selects(topic) && (!e.Will.Keep || b.Cover(topic) == e) && v.Show(e) {
			notices = append(notices, Notice{Topic: topic, Entry: e, At: e.DueAt})
		}
	}
	awaited := 0
	for _, topic := range slices.Sorted(maps.Keys(v.byTopic)) {
		var dead []Source
		for _, s := range v.byTopic[topic] {
			if s.Published {
				dead = append(dead, s.Source)
			}
		}
		v.sift(topic, func(s *Shown) bool {
			if !selects(topic) || b.stands(s) {
				return selects(topic)
			}
			if s.Retained {
				notices = append(notices, Notice{Topic: topic, At: s.at})
			}
			if e := b.birthAfter(s, dead); e != nil && s.Awaits {
				notices = append(notices, Notice{Topic: topic, Entry: e, Birth: true, At: s.at})
				return false
			}
			if s.Published && s.Awaits && s.Unsure {
				s.Unsure = false
				notices = append(notices, Notice{Topic: topic, Again: new(*s), At: s.at})
			}
			awaited++
			return s.Awaits && !s.Retained && awaited <= maxShown
		})
	}
	return notices
}

// Confirm records that the reader has acknowledged everything delivered so far.
func (v *Viewer) Confirm() {
	v.answered = nil
	for _, list := range v.byTopic {
		for i := range list {
			list[i].pending = false
		}
	}
}

// Save returns the state from which the reader's next Viewer starts.
func (v *Viewer) Save() (list []Shown) {
	v.Changed = false
	for _, s := range v.answered {
		s.Unsure = !s.Published // The log itself redelivers a published will.
		list = append(list, s)
	}
	for _, topic := range slices.Sorted(maps.Keys(v.byTopic)) {
		for _, s := range v.byTopic[topic] {
			s.Unsure = s.Unsure || s.pending
			list = append(list, s)
		}
	}
	return list
}
