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
	// Grace is how long a peer waits after it loses sight of another peer's client, before it treats the client as dead.
	// The client's Will Delay is added to that time.
	// The wait is needed because the will of a new client may reach this peer before the news that the client is connected.
	Grace = 3 * time.Second
	// AbandonAfter is how long this peer waits for an unreachable peer to return and publish its client's will.
	// Until then, this peer delivers the will only to its own subscribers.
	// Afterwards it deletes the stored will, and publishes it if it is retained.
	AbandonAfter = 24 * time.Hour
	// lingerFor is how long a due will stays in effect after its stored record is deleted.
	// The client's peer publishes the will and then deletes the record, but the deletion may arrive here first.
	lingerFor = 2 * time.Second
)

type state byte

const (
	absent state = iota // No connection of the client is known, but Grace and the Will Delay have not passed yet.
	due
	connected
	superseded // The same device has a later connection.
)

// Entry is a client's stored will, together with the Board's view of whether that client is still connected.
type Entry struct {
	Record
	Key      string       // the record's topic
	Stamp    values.Stamp // Stamp identifies the retained message in which the record is stored.
	PeerName string

	// Began is when the client's connection started, on the same clock as values.Value.Published.
	Began time.Duration

	// DueAt is when the client counts as dead, so that its will is delivered. It is zero while the client is connected.
	DueAt time.Time

	source  Source
	state   state
	removed time.Time // when the record was deleted; zero while it exists
}

// Action asks the caller to delete a will record. If Publish is true, the caller publishes the will first.
type Action struct {
	Entry
	Publish bool
}

// Board holds the stored wills of all MQTT clients in the mesh, and decides which of them are due.
// It needs no size limit, because each will is stored in the table of retained messages, which has one.
type Board struct {
	self    wire.ID
	earlier []wire.ID // earlier lists the IDs of previous runs on this peer's data folder.
	table   *values.Table

	byKey map[string]*Entry

	// byTopic is keyed by the will's own topic. It keeps a due will for lingerFor after its record is deleted.
	byTopic map[string][]*Entry

	due       []*Entry     // due lists the wills that are due, earliest connection first.
	retracted []retraction // retracted holds the last maxShown wills that were due and no longer are.

	// revision rises with each change that a Viewer may have to deliver. It is 0 before the first Advance.
	revision uint64

	changed bool

	allConnected bool // The last Advance has found the client of every will connected.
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

// Entries yields all will records, in no particular order. The caller must not modify them.
func (b *Board) Entries() iter.Seq[*Entry] { return maps.Values(b.byKey) }

// Advance recomputes which wills are due. sight has the client connections that this peer currently knows of.
// Advance returns the wills that the caller must publish or delete, and returns them again until their records are deleted.
func (b *Board) Advance(now time.Time, sight roster.Roster) (actions []Action, changed bool) {
	shown := slices.Clone(b.due)
	b.due = slices.DeleteFunc(b.due, func(e *Entry) bool { return e.removed.IsZero() || now.Sub(e.removed) >= lingerFor })
	b.allConnected = true
	for _, e := range b.byKey {
		before := e.state
		e.state = b.judge(now, e, sight)
		b.changed = b.changed || e.state != before
		b.allConnected = b.allConnected && e.state == connected
		own := slices.Contains(b.earlier, e.Peer)
		switch {
		case e.state == superseded && (own || b.successor(e, sight).Peer == b.self):
			actions = append(actions, Action{Entry: *e})
		case e.state != due:
		case own:
			e.state = absent // An earlier run of this peer left the will, so it is published instead of being delivered only locally.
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

// IsSteady reports whether Advance would do nothing, however much time has passed, unless the roster has changed.
func (b *Board) IsSteady() bool { return b.allConnected && !b.changed && len(b.due) == 0 }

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
	case len(connections) > 0:
		// The client has another connection with a lower number, so it is alive.
		// That connection is either about to end, or is newer and was numbered by a wrong clock.
		return connected
	}
	e.DueAt = cmp.Or(dueAt, now.Add(Grace+e.Delay))
	if now.Before(e.DueAt) {
		return absent
	}
	return due
}

// successor returns a current connection that has replaced the connection of e, or the zero value.
// That is a later connection with the same client ID, or one with an identical will, as from a device with random client IDs.
func (b *Board) successor(e *Entry, sight roster.Roster) roster.Connection {
	if newest, _ := sight.Newest(e.source.Client); newest.Supersedes(e.Connection) {
		return newest
	}
	for _, other := range b.byTopic[e.Will.Topic] {
		// An identical will identifies a device only if it reports that device's state, such as "offline".
		// Other wills may be one alarm message that many clients share.
		isState := other.Will.Keep || other.Birth != nil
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

// RetractedSince returns the wills that have stopped being due since the time left.
// A subscriber that disconnected at that time may have received such a will, but not the message that cancels it.
func (b *Board) RetractedSince(left time.Time) (list []Shown) {
	for _, r := range b.retracted {
		if r.at.After(left) {
			list = append(list, r.shown)
		}
	}
	return list
}

func (b *Board) covers(e *Entry) bool { return e.Covers(b.table.Get(e.Will.Topic)) }

// Cover returns the retained will that subscribers of this peer get instead of the stored retained message of topic.
// That is the latest due will which is newer than the stored message. Cover returns nil if there is none.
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

// Covering returns the due retained wills that currently hide the stored retained message of their topic; see Cover.
// It includes only the topics for which selects returns true.
func (b *Board) Covering(selects func(topic string) bool) (list []*Entry) {
	for _, e := range b.due {
		if e.Will.Keep && selects(e.Will.Topic) && b.Cover(e.Will.Topic) == e {
			list = append(list, e)
		}
	}
	return list
}

// stands reports whether the will s, which a subscriber has received, still applies.
// It does as long as its client is not known to be connected. If s is retained, it must also be newer than the topic's value.
func (b *Board) stands(s *Shown) bool {
	return slices.ContainsFunc(b.byTopic[s.Topic], func(e *Entry) bool {
		if e.state != absent && e.state != due || e.Will.Keep != s.Retained {
			return false
		}
		return s.Retained && b.covers(e) || !s.Retained && e.source == s.Source
	})
}

// birthAfter looks for a sign that the client of the will s is alive after all.
// It returns the entry of a connected client that is the same device, and has published on the will's topic (a birth message).
// It returns nil if there is none. It skips the connections in dead, whose published wills the subscriber has already received.
func (b *Board) birthAfter(s *Shown, dead []Source) (latest *Entry) {
	for _, e := range b.byTopic[s.Topic] {
		answers := (e.source.follows(s.Source) || e.source == s.Source) && !slices.Contains(dead, e.source)
		if e.state == connected && e.Birth != nil && answers && (latest == nil || compare(e, latest) > 0) {
			latest = e
		}
	}
	return latest
}
