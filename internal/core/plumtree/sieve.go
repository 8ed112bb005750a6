package plumtree

import (
	"slices"
	"strings"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"
)

// sieve makes the neighbors of a peer with a narrow line send it only the transient messages that its
// readers want. This file has that peer's side, and sieve_serve.go the neighbors' side.
//
// A neighbor replaces each run of other messages with a stub: an empty MSG with the number of the
// run's last message, after the note "pass". A stub enters the log and raises our mark like any
// message, so repair needs no rules for it. Readers skip it.
//
// Start and end.
//   - The sieve starts only if no neighbor needs us as a relay. We have at most one eager link, and
//     the neighbors on all our links have lately been ahead of us in the same origin. So they get
//     that origin without us.
//   - It ends when a second link becomes eager, when a neighbor does not know the sieve, and when the
//     caller doubts that the neighbors still have their paths.
//
// New filters. A stub says under which version of our filters it was made. A new filter raises the
// version, and we drop a stub of an earlier one. Repair then fetches its messages again. So a new
// reader gets every match above our marks, as it does without a sieve.
//
// Relaying. We cannot relay the messages of an origin up to its last stub (Origin.Passed). While the
// sieve is on, we do not offer that origin to a lazy neighbor that needs them. Any other such
// neighbor gets GAP. The note "past" precedes it, so the neighbor gives other sources more time.
type sieve struct {
	*shared
	push *push

	readers []Readers // readers is nil unless our line is narrow.
	changes uint64    // changes is the sum of Readers.Changes when filters was collected.
	filters []string  // filters is sorted. Links share it, so it is replaced instead of changed.
	scope   uint64    // scope says what we want beyond filters.

	version     uint64  // version is 0 while the sieve is off.
	lastVersion uint64  // lastVersion is the highest version so far.
	bypassedAt  instant // bypassedAt is when all neighbors were last found to be ahead of us.
	doubtedAt   instant // A neighbor's lead counts only if it is newer than this.

	awaitedLinks int // The sieve does not start with fewer links than this, until awaitedUntil.
	awaitedUntil instant
}

// Readers is a set of local readers of transient messages.
type Readers interface {
	// Changes returns a number that grows whenever the result of Filters may have changed.
	Changes() uint64
	// Filters yields the readers' filters. It yields the empty string for a reader of all topics.
	Filters(yield func(string) bool)
}

// sieveLink is our side of the sieve on one link.
type sieveLink struct {
	capable bool     // The neighbor knows the notes of the sieve and of the line's window.
	version uint64   // version is the last one that we have sent.
	filters []string // filters is what the neighbor knows of ours.
	next    pass     // next describes the next MSG, if that is a stub.
}

// sieveView is the state of both sides of the sieve for one origin at one neighbor.
type sieveView struct {
	aheadAt instant // aheadAt is when the neighbor last had messages above our mark.
	past    uint64  // The neighbor has only stubs for some messages up to this one.
	passed  uint64  // passed is the last message that we have replaced with a stub.
	run     run     // run is what the next stub will stand for.
}

// pass describes a stub. The zero value describes a real message.
type pass struct {
	count   uint64 // count is how many messages the stub stands for.
	dropped uint64 // dropped is how many of them were wanted, but did not fit the line.
	version uint64
}

const (
	// noteFilter is a text (wire.AppendTextNotes): a filter to add or to remove.
	noteFilter   wire.NoteKind = "filter"
	addFilter                  = 1
	removeFilter               = 2
	// noteSieve has the version of the filters in Count, and their scope in Subject. Version 0 ends
	// the sieve, and removes all filters.
	noteSieve wire.NoteKind = "sieve"
	// notePass precedes a stub. Count is pass.count. Subject has the version above countBits, and
	// pass.dropped below.
	notePass wire.NoteKind = "pass"
	// notePast says that the sender cannot relay an origin up to message Count. Subject has the
	// origin's number in its low countBits, and above them how far the sender's mark is beyond Count.
	notePast  wire.NoteKind = "past"
	countBits               = 16
	countMask               = 1<<countBits - 1

	// These are the scopes.
	onlyMatches = 0
	allVisible  = 1 // A reader has no filters, so it gets all messages that are not hidden.
	everything  = 2 // There are too many filters.

	// maxFilters limits the filters that a neighbor keeps for us. With more, we get all messages that
	// fit our line.
	maxFilters = 1024
	// aheadFor is how long a neighbor's lead shows that it does not depend on us. A stream is
	// announced ten times as often.
	aheadFor = time.Second

	// relinkWithin is how long a neighbor that depends on us takes to replace a link that we have closed.
	relinkWithin = 2 * time.Second

	ownPrefix   = "$hearsay/"
	replyPrefix = "$hearsay/reply/"
)

// CanSieve records that the neighbor on conn knows the notes of the sieve. Call it directly after LinkUp.
func (t *Tree) CanSieve(conn wire.Conn) {
	if l := t.link(conn); l != nil {
		l.sieve.capable = true
	}
}

// Sieve tells the tree that our line is narrow, and who reads its messages here. nil means that the
// line is not narrow.
func (t *Tree) Sieve(readers []Readers) { t.sieve.readers = readers }

// Sieved reports whether the neighbors send only what our readers want.
func (t *Tree) Sieved() bool { return t.sieve.version > 0 }

// DoubtPaths ends the sieve until the neighbors have shown again that they do not depend on us.
func (t *Tree) DoubtPaths(now time.Time) {
	t.Advance(now)
	t.sieve.version = 0
	t.sieve.bypassedAt = unknown
	t.sieve.doubtedAt = t.now
}

// AwaitLinks keeps the sieve from starting until the present links have been replaced. Call it before
// closing some, because those neighbors may depend on us.
func (t *Tree) AwaitLinks(now time.Time) {
	t.DoubtPaths(now)
	t.sieve.awaitedLinks = len(t.links)
	t.sieve.awaitedUntil = t.now + relinkWithin
}

// sieveView returns the state of the sieve in v. Few views need one, so it is made on demand.
func (v *view) sieveView() *sieveView {
	if v.sieve == nil {
		v.sieve = &sieveView{aheadAt: unknown}
	}
	return v.sieve
}

// onAhead is called when the neighbor on l announces or pushes a message of o above our mark.
func (s *sieve) onAhead(l *link, o *origin) {
	if s.readers == nil || s.version > 0 {
		return
	}
	l.view(o).sieveView().aheadAt = s.now
	since := max(s.now-aheadFor, s.doubtedAt)
	mayDepend := func(other *link) bool {
		cannotLead := other.sender || other.window.leaf && !s.push.eager(other)
		return !cannotLead && other.view(o).sieveView().aheadAt < since
	}
	awaits := len(s.links) < s.awaitedLinks && s.now < s.awaitedUntil
	if !awaits && !slices.ContainsFunc(s.links, mayDepend) {
		s.bypassedAt = s.now
	}
}

// isLeaf reports whether we relay for no neighbor, and all of them can sieve.
func (s *sieve) isLeaf() bool {
	eager := 0
	for _, l := range s.links {
		switch {
		case l.sender:
		case !l.sieve.capable:
			return false
		case s.push.eager(l):
			eager++
		}
	}
	return eager <= 1
}

// advance starts or ends the sieve, and tells the neighbors of changes. It must run before push, so
// that the filter for a reply precedes the request.
func (s *sieve) advance() {
	if s.readers == nil && s.lastVersion == 0 {
		return
	}
	s.refresh()
	for _, l := range s.links {
		sends := s.push.eager(l) || l.repair.grafted
		if sends || (l.sieve.version > 0) != (s.version > 0) {
			s.tell(l)
		}
	}
}

// refresh brings the version and the filters up to date.
func (s *sieve) refresh() {
	bypassed := s.version > 0 || s.bypassedAt > s.now-aheadFor
	if s.readers == nil || !bypassed || !s.isLeaf() {
		if s.version > 0 {
			s.bypassedAt = unknown
			s.doubtedAt = s.now
		}
		s.version = 0
		return
	}
	var changes uint64
	for _, r := range s.readers {
		changes += r.Changes()
	}
	if s.version > 0 && changes == s.changes {
		return
	}
	s.changes = changes
	filters, scope := collectFilters(s.readers)
	isNew := func(f string) bool { return !contains(s.filters, f) && !isForOneReply(f) }
	if s.version == 0 || scope != s.scope || slices.ContainsFunc(filters, isNew) {
		s.lastVersion++
		s.version = s.lastVersion
	}
	s.filters = filters
	s.scope = scope
}

func collectFilters(all []Readers) (filters []string, scope uint64) {
	for _, r := range all {
		for f := range r.Filters {
			i, found := slices.BinarySearch(filters, f)
			switch {
			case f == "":
				scope = allVisible
			case found:
			case len(filters) == maxFilters:
				return nil, everything
			default:
				filters = slices.Insert(filters, i, f)
			}
		}
	}
	return filters, scope
}

func contains(sorted []string, s string) bool {
	_, found := slices.BinarySearch(sorted, s)
	return found
}

// isForOneReply reports whether a filter names the reply topic of one request. No earlier stub can
// stand for that reply, so the filter needs no new version. Otherwise a series of requests could
// outdate every stub before it arrives.
func isForOneReply(filter string) bool {
	return strings.HasPrefix(filter, replyPrefix) && !strings.ContainsAny(filter, "+#")
}

// tell sends the neighbor on l what has changed of our filters. A lazy link needs them only before
// our GRAFT or FOLLOW.
func (s *sieve) tell(l *link) {
	told := &l.sieve
	if l.sender || !told.capable {
		return
	}
	var notes []wire.Note
	filters := s.filters
	if s.version == 0 {
		filters = nil
	} else if !isSame(filters, told.filters) {
		notes = appendMissing(notes, told.filters, filters, removeFilter)
		notes = appendMissing(notes, filters, told.filters, addFilter)
	}
	if told.version != s.version {
		notes = append(notes, wire.Note{Kind: noteSieve, Subject: s.scope, Count: s.version})
	}
	told.filters = filters
	told.version = s.version
	s.sendNotes(l, notes...)
}

// isSame reports whether two lists are the same memory. It spares each turn a comparison of all filters.
func isSame(a, b []string) bool { return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0]) }

// appendMissing appends a noteFilter for each of the filters that other lacks.
func appendMissing(notes []wire.Note, filters, other []string, action uint64) []wire.Note {
	for _, f := range filters {
		if !contains(other, f) {
			notes = wire.AppendTextNotes(notes, noteFilter, f, action)
		}
	}
	return notes
}

func (s *shared) sendNotes(l *link, notes ...wire.Note) {
	var frames []byte
	for _, note := range notes {
		frames = wire.AppendNote(frames, note)
	}
	if frames != nil {
		s.send(l, frames)
	}
}

// takeSieveNote handles a note among the frames of the tree for transient messages. It returns false
// if f is no note.
func (t *Tree) takeSieveNote(l *link, f *wire.Frame) bool {
	note, isNote := f.Note()
	switch note.Kind {
	case notePass:
		count := min(note.Count, maxRun)
		l.sieve.next = pass{count: count, dropped: min(note.Subject&countMask, count), version: note.Subject >> countBits}
	case notePast:
		t.onPast(l, note)
	case noteFilter:
		l.served.onFilter(note)
	case noteSieve:
		t.push.onSieve(l, note)
	case noteTick:
		t.onTick(l, note)
	case noteTock:
		l.window.onTock(note.Count, t.now)
	}
	return isNote
}

// takes reports whether we may accept a stub that is above our mark of o.
func (s *sieve) takes(o *origin, a *arrival) bool {
	s.refresh()
	p := &a.pass
	adjoins := p.count == 1 || o.Upto > 0 && a.Seq-min(p.count, a.Seq) <= o.Upto
	if s.version == 0 || a.old || !adjoins {
		return false
	}
	if p.version != s.version && p.dropped > 0 { // The line has no room for these messages anyway.
		p.dropped = p.count
		return true
	}
	return p.version == s.version
}

// markStub makes e the entry of the stub a, and counts the messages that did not fit the line.
func (s *sieve) markStub(o *origin, a *arrival, e *journal.Entry) {
	count := min(a.pass.count, a.Seq-o.Upto)
	dropped := min(a.pass.dropped, count)
	e.MakeStub(uint16(count - dropped))
	s.lose(o, dropped, a.Seq)
}

// needsPassed reports whether the neighbor may need messages of o for which we have only stubs.
func (l *link) needsPassed(o *journal.Origin) bool { return l.views[o.Slot].sent < o.Passed }

// hides reports whether we neither announce nor push o on l. Such a neighbor has another source,
// and our GAP could make it give up messages that are only late.
func (s *sieve) hides(l *link, o *journal.Origin) bool {
	return l.needsPassed(o) && s.version > 0 && !s.push.eager(l)
}

// tellPast sends a notePast. Unlike an IHAVE, it reports our mark of o without offering the messages.
func (s *shared) tellPast(l *link, o *journal.Origin) {
	if l.sieve.capable {
		number := uint64(s.mark(l, o, o.Passed).Number)
		s.sendNotes(l, wire.Note{Kind: notePast, Subject: (o.Upto-o.Passed)<<countBits | number, Count: o.Passed})
	}
}

func (t *Tree) onPast(l *link, note wire.Note) {
	number := int(note.Subject & countMask)
	if t.cfg.SendOnly || l.in.isUnnamed(number) {
		return
	}
	v := l.view(t.originOf(l, number))
	v.sieveView().past = note.Count
	v.sent = max(v.sent, min(note.Count+note.Subject>>countBits, wire.MaxSeq))
}

// lacksBySieve reports whether the neighbor lacks message seq only because it has had a sieve.
func (v *view) lacksBySieve(seq uint64) bool { return v.sieve != nil && seq <= v.sieve.past }
