package wills

import (
	"bytes"
	"maps"
	"slices"
	"time"
)

// maxShown limits how many delivered wills a Viewer remembers while it waits for their clients to return.
// When a client returns, the Viewer cancels the will by repeating the client's birth message, such as "online".
// For a forgotten will, the reader gets a birth message only if the client publishes a new one.
const maxShown = 1024

// Shown is a will that was delivered to a reader. Sessions store it as JSON, so fields may only be added.
type Shown struct {
	Topic     string `json:"topic"`
	Source    Source `json:"source"`
	Retained  bool   `json:"retained,omitempty"`
	Published bool   `json:"published,omitempty"` // The client's own peer published the will.
	Awaits    bool   `json:"awaits,omitempty"`    // The will is to be cancelled by the client's next message on this topic (its birth message).
	// Unsure means that the will may need to be delivered again.
	// The reader may have missed it, or has since received an older "online" (birth) message of the client.
	Unsure bool `json:"unsure,omitempty"`

	// ID and Text are the message ID and the payload. They are set only if Published is, so that the will can be delivered again.
	ID   string `json:"id,omitempty"`
	Text []byte `json:"text,omitempty"`

	at      time.Time // when the will was due; zero if that is unknown
	pending bool      // the reader has not acknowledged the will yet
}

func (e *Entry) shown() Shown {
	return Shown{Topic: e.Will.Topic, Source: e.source, Retained: e.Will.Keep, Awaits: true, at: e.DueAt}
}

// Notice tells the caller of Viewer.Update what to deliver to the reader. There are three cases:
//
//   - If Entry is set, deliver that entry's will, or its birth message if Birth is true.
//   - If Again is set, deliver that published will again.
//   - Otherwise deliver the current retained message of Topic.
type Notice struct {
	Topic string
	Entry *Entry
	Birth bool
	Again *Shown
	At    time.Time // At is when the will was due, even if the notice retracts the will. It is zero if unknown.
}

// Viewer tracks which wills have been delivered to one reader (a subscriber), so that they can be retracted if their clients return.
type Viewer struct {
	// Changed is set when the result of Save changes.
	Changed bool

	board    *Board
	revision uint64 // revision is the board's revision at the viewer's last update.
	byTopic  map[string][]Shown

	// answered holds the last maxShown wills that were cancelled, until the reader acknowledges the cancelling message.
	answered []Shown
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

// Recall adds wills that were delivered to the same reader elsewhere, for example at another peer.
func (v *Viewer) Recall(shown []Shown) {
	v.revision = 0
	for _, s := range shown {
		if v.index(&s) < 0 {
			s.Unsure = !s.Published
			v.put(s)
		}
	}
}

// index returns the index of s in v.byTopic[s.Topic], or -1.
// A topic has only one retained message, so any retained will of the topic matches a retained s.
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

// GotValue records that the reader receives a retained message on topic.
// That message replaces any retained will that the reader has received on the topic.
func (v *Viewer) GotValue(topic string) {
	if len(v.byTopic) > 0 {
		v.sift(topic, func(s *Shown) bool { return !s.Retained })
	}
	if v.board.Cover(topic) != nil {
		v.revision = 0
	}
}

// GotMarked records that the reader receives a published will or birth message, which carries the Mark m.
// A birth message is one that a client publishes on its will's topic, such as "online".
// GotMarked reports whether the message is a will that the reader already got from this Viewer before it was published.
func (v *Viewer) GotMarked(topic, id string, text []byte, m Mark, published time.Time) (repeated bool) {
	v.revision = 0
	if m.Kind == Birth {
		v.sift(topic, func(s *Shown) bool {
			s.Awaits = s.Awaits && !m.follows(s.Source)
			s.Unsure = s.Unsure || s.Awaits && (s.Source == m.Source || s.Source.follows(m.Source))
			// Forget an unpublished will of the same connection, so that Update delivers it again if it is still due.
			return s.Retained || s.Published || s.Source != m.Source
		})
		return false
	}
	s := Shown{Topic: topic, Source: m.Source, Published: true, Awaits: m.Kind == Death, ID: id, Text: bytes.Clone(text), at: published}
	i := v.index(&s)
	if i >= 0 {
		before := &v.byTopic[topic][i]
		repeated = !before.Published && !before.Unsure && before.Awaits
		if before.Published && before.at.After(s.at) { // The reader has already got this will by another path, so keep the later time.
			s.at = before.at
		}
	}
	if i >= 0 || s.Awaits || v.board.stands(&s) {
		v.put(s)
	}
	return repeated
}

// Behind reports whether the board or the viewer has changed since the last call of Update.
func (v *Viewer) Behind() bool { return v.revision != v.board.revision }

// Update returns the wills that are newly due for the reader, and the messages that cancel wills which no longer apply.
// selects reports whether the reader subscribes to a topic.
// Call Update only when the reader has caught up with the log, so that a will does not overtake earlier messages.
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

// Save returns the wills that the reader has received, to be stored and later passed to Board.Viewer.
func (v *Viewer) Save() (list []Shown) {
	v.Changed = false
	for _, s := range v.answered {
		s.Unsure = !s.Published // A published will needs no flag, because the reader gets it again from the log.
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
