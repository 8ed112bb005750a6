package wills

import (
	"bytes"
	"maps"
	"slices"
	"time"
)

// maxShown bounds the wills that are no longer due, and whose births a viewer still awaits. Further ones are forgotten: their
// readers get a birth only as it is published.
const maxShown = 1024

// Shown is a will that a reader has had. Sessions store it in JSON, so fields may only be added.
type Shown struct {
	Topic     string `json:"topic"`
	Source    Source `json:"source"`
	Retained  bool   `json:"retained,omitempty"`
	Published bool   `json:"published,omitempty"` // by its own peer
	Awaits    bool   `json:"awaits,omitempty"`    // a birth would answer it
	Unsure    bool   `json:"unsure,omitempty"`    // the reader may not have got it, or has got an earlier birth since

	// A published one has these, to be repeated.
	ID   string `json:"id,omitempty"`
	Text []byte `json:"text,omitempty"`

	at      time.Time // when the will was due; zero if that is unknown
	pending bool      // the reader has not confirmed it
}

func (e *Entry) shown() Shown {
	return Shown{Topic: e.Will.Topic, Source: e.source, Retained: e.Will.Keep, Awaits: true, at: e.DueAt}
}

// Notice is what a reader is to get: the will or the birth of an entry, a published will again, or else the topic's value.
type Notice struct {
	Topic string
	Entry *Entry
	Birth bool
	Again *Shown
	At    time.Time // when the will was due, also for what retracts it; zero if that is unknown
}

// Viewer is what one reader has been shown.
type Viewer struct {
	// Changed is set when the result of Save changes.
	Changed bool

	board    *Board
	revision uint64 // of the board, when the viewer was last up to date
	byTopic  map[string][]Shown
	answered []Shown // the last maxShown whose answers the reader has not confirmed
}

// Viewer returns that of a reader that has been shown some wills, at any peer.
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

// index finds the place of a will among those of its topic, which has one for all retained ones.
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

// sift calls keep for the wills of a topic, which may change them.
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

// Show notes that the reader gets the will of an entry, and reports whether that is news to it.
func (v *Viewer) Show(e *Entry) bool {
	s := e.shown()
	if i := v.index(&s); i >= 0 && v.byTopic[s.Topic][i].Source == s.Source && !v.byTopic[s.Topic][i].Unsure {
		return false
	}
	s.pending = true
	v.put(s)
	return true
}

// GotValue notes that the reader gets a value of the table or the log.
func (v *Viewer) GotValue(topic string) {
	if len(v.byTopic) > 0 {
		v.sift(topic, func(s *Shown) bool { return !s.Retained })
	}
	if v.board.Cover(topic) != nil {
		v.revision = 0
	}
}

// GotMarked notes that the reader gets a birth, or a will that no value retracts. It reports whether that will was shown before.
func (v *Viewer) GotMarked(topic, id string, text []byte, m Mark, published time.Time) (repeated bool) {
	v.revision = 0
	if m.Kind == Birth {
		v.sift(topic, func(s *Shown) bool {
			s.Awaits = s.Awaits && !m.follows(s.Source)
			s.Unsure = s.Unsure || s.Awaits && (s.Source == m.Source || s.Source.follows(m.Source))
			return s.Retained || s.Published || s.Source != m.Source // a will that is still due must follow again
		})
		return false
	}
	s := Shown{Topic: topic, Source: m.Source, Published: true, Awaits: m.Kind == Death, ID: id, Text: bytes.Clone(text), at: published}
	i := v.index(&s)
	if i >= 0 {
		before := &v.byTopic[topic][i]
		repeated = !before.Published && !before.Unsure && before.Awaits
		if before.Published && before.at.After(s.at) { // another feed of the reader has brought it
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

// Update returns what the reader is to get, once it has had all messages of its peer.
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

// Confirm notes that the reader has got all so far.
func (v *Viewer) Confirm() {
	v.answered = nil
	for _, list := range v.byTopic {
		for i := range list {
			list[i].pending = false
		}
	}
}

// Save lists what the reader's next viewer begins with.
func (v *Viewer) Save() (list []Shown) {
	v.Changed = false
	for _, s := range v.answered {
		s.Unsure = !s.Published // the log repeats that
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
