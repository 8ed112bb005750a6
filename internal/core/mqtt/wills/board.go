package wills

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/mqtt/roster"
	"hearsay/internal/core/wire"
)

const (
	// Grace is how long a client must be invisible, in addition to its Will Delay, before its will is due. The grace period
	// is needed because a will record may arrive before the client's presence token.
	Grace = 3 * time.Second
	// AbandonAfter is how long a due will is only shown to local readers. After that, the will's own peer is assumed to be
	// gone.
	AbandonAfter = 24 * time.Hour
	// lingerFor is how long a will is still shown after its record is deleted, because the published will may arrive after
	// the deletion.
	lingerFor = 2 * time.Second
)

type state byte

const (
	absent state = iota // The client is not visible, and its will is not due yet.
	due
	connected
	superseded // The same device has a later connection.
)

// Entry is a will record and its state on a Board.
type Entry struct {
	Record
	Key      string       // the record's topic
	Stamp    values.Stamp // Stamp is the stamp of the kept value that holds the record.
	PeerName string
	Began    time.Duration // Began is when the connection started, on the clock of the table of values.
	DueAt    time.Time     // DueAt is when the will becomes due. It is zero while the client is visible.

	source  Source
	state   state
	removed time.Time // zero while the record exists
}

// Action asks the caller to delete a will record. If Publish is true, the caller publishes the will first.
type Action struct {
	Entry
	Publish bool
}

// Board holds the will records that one peer knows. The size limit of the table of values also limits their number.
type Board struct {
	self    wire.ID
	earlier []wire.ID // earlier lists the IDs of previous runs on this peer's data folder.
	table   *values.Table

	byKey     map[string]*Entry
	byTopic   map[string][]*Entry // byTopic is keyed by will topic, and includes deleted records that linger.
	due       []*Entry            // due lists the wills that are due, earliest connection first.
	retracted []retraction        // retracted holds the last maxShown retractions.
	revision  uint64              // revision rises when viewers may need an update. It is 0 before the first Advance.
	changed   bool
}

type retraction struct {
	shown Shown
	at    time.Time
}

// NewBoard returns an empty board.
func NewBoard(self wire.ID, earlier []wire.ID, table *values.Table) *Board {
	return &Board{self: self, earlier: earlier, table: table, byKey: map[string]*Entry{}, byTopic: map[string][]*Entry{}, changed: true}
}

// Set adds or updates a will record.
func (b *Board) Set(now time.Time, e Entry) {
	b.changed = true
	e.source = e.Source()
	if old := b.byKey[e.Key]; old != nil && old.source == e.source {
		old.Record = e.Record
		old.Stamp = e.Stamp
		return
	}
	b.Remove(now, e.Key)
	b.byKey[e.Key] = &e
	b.byTopic[e.Will.Topic] = append(b.byTopic[e.Will.Topic], &e)
}

// Remove handles the deletion of a will record.
func (b *Board) Remove(now time.Time, key string) {
	e := b.byKey[key]
	if e == nil {
		return
	}
	delete(b.byKey, key)
	e.removed = now
	if e.state != due {
		b.drop(e)
	}
}

func (b *Board) drop(e *Entry) {
	b.changed = true
	topic := e.Will.Topic
	b.byTopic[topic] = slices.DeleteFunc(b.byTopic[topic], func(other *Entry) bool { return other == e })
	if len(b.byTopic[topic]) == 0 {
		delete(b.byTopic, topic)
	}
}

// Entries yields the records in no stated order. They are read only.
func (b *Board) Entries() iter.Seq[*Entry] { return maps.Values(b.byKey) }

// Advance recomputes the state of every will from the visible connections in sight. It returns the same action on each call
// until that action's record is deleted.
func (b *Board) Advance(now time.Time, sight roster.Roster) (actions []Action, changed bool) {
	shown := slices.Clone(b.due)
	b.due = slices.DeleteFunc(b.due, func(e *Entry) bool { return e.removed.IsZero() || now.Sub(e.removed) >= lingerFor })
	for _, e := range b.byKey {
		before := e.state
		e.state = b.judge(now, e, sight)
		b.changed = b.changed || e.state != before
		own := slices.Contains(b.earlier, e.Peer)
		switch {
		case e.state == superseded && (own || b.successor(e, sight).Peer == b.self):
			actions = append(actions, Action{Entry: *e})
		case e.state != due:
		case own:
			e.state = absent // Readers will get the published will instead.
			actions = append(actions, Action{*e, !e.Will.Keep || b.covers(e)})
		case now.Sub(e.DueAt) >= AbandonAfter:
			actions = append(actions, Action{*e, e.Will.Keep && b.covers(e)})
			fallthrough
		default:
			b.due = append(b.due, e)
		}
	}
	b.noteRetractions(now, shown)
	slices.SortFunc(b.due, compare)
	slices.SortFunc(actions, func(x, y Action) int { return compare(&x.Entry, &y.Entry) })
	changed = b.changed
	b.changed = false
	if changed {
		b.revision++
	}
	return actions, changed
}

func compare(a, b *Entry) int {
	return cmp.Or(cmp.Compare(a.Since, b.Since), cmp.Compare(a.Key, b.Key))
}

func (b *Board) judge(now time.Time, e *Entry, sight roster.Roster) state {
	connections := sight[e.source.Client]
	dueAt := e.DueAt
	e.DueAt = time.Time{}
	switch {
	case e.Peer == b.self || slices.Contains(connections, e.Connection):
		return connected
	case b.successor(e, sight).Name != "":
		return superseded
	case len(connections) > 0: // This is an earlier connection about to end, or a later one with a wrong number.
		return connected
	}
	e.DueAt = cmp.Or(dueAt, now.Add(Grace+e.Delay))
	if now.Before(e.DueAt) {
		return absent
	}
	return due
}

// successor returns a visible later connection of the same device, or the zero value.
func (b *Board) successor(e *Entry, sight roster.Roster) roster.Connection {
	if newest, _ := sight.Newest(e.source.Client); newest.Supersedes(e.Connection) {
		return newest
	}
	for _, other := range b.byTopic[e.Will.Topic] {
		isState := other.Will.Keep || other.Birth != nil // Other wills may be one alarm that many clients share.
		if isState && other.source.follows(e.source) && slices.Contains(sight[other.source.Client], other.Connection) {
			return other.Connection
		}
	}
	return roster.Connection{}
}

// noteRetractions records a retraction for each will in before that is no longer due.
func (b *Board) noteRetractions(now time.Time, before []*Entry) {
	for _, e := range before {
		if !e.removed.IsZero() && now.Sub(e.removed) >= lingerFor {
			e.state = absent
			b.drop(e)
		}
		if e.state != due {
			b.retracted = append(b.retracted, retraction{e.shown(), now})
		}
	}
	b.retracted = b.retracted[max(len(b.retracted)-maxShown, 0):]
}

// RetractedSince returns the wills retracted after the time left. A reader that disconnected then may have been shown them.
func (b *Board) RetractedSince(left time.Time) (list []Shown) {
	for _, r := range b.retracted {
		if r.at.After(left) {
			list = append(list, r.shown)
		}
	}
	return list
}

func (b *Board) covers(e *Entry) bool { return e.Covers(b.table.Get(e.Will.Topic)) }

// Cover returns the due retained will that readers get instead of the value of topic, or nil.
func (b *Board) Cover(topic string) (latest *Entry) {
	if len(b.due) == 0 {
		return nil
	}
	for _, e := range b.byTopic[topic] {
		if e.state == due && e.Will.Keep && (latest == nil || compare(e, latest) > 0) && b.covers(e) {
			latest = e
		}
	}
	return latest
}

// Covering lists the results of Cover for the topics that a function selects.
func (b *Board) Covering(selects func(topic string) bool) (list []*Entry) {
	for _, e := range b.due {
		if e.Will.Keep && selects(e.Will.Topic) && b.Cover(e.Will.Topic) == e {
			list = append(list, e)
		}
	}
	return list
}

// stands reports whether a will that a reader has received is still valid, or may soon be valid again.
func (b *Board) stands(s *Shown) bool {
	return slices.ContainsFunc(b.byTopic[s.Topic], func(e *Entry) bool {
		if e.state != absent && e.state != due || e.Will.Keep != s.Retained {
			return false
		}
		return s.Retained && b.covers(e) || !s.Retained && e.source == s.Source
	})
}

// birthAfter returns the connected device whose birth message cancels the will s, or nil. It skips the connections in dead,
// whose published wills the reader has already received.
func (b *Board) birthAfter(s *Shown, dead []Source) (latest *Entry) {
	for _, e := range b.byTopic[s.Topic] {
		answers := (e.source.follows(s.Source) || e.source == s.Source) && !slices.Contains(dead, e.source)
		if e.state == connected && e.Birth != nil && answers && (latest == nil || compare(e, latest) > 0) {
			latest = e
		}
	}
	return latest
}
