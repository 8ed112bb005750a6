package roll

import (
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
)

const (
	// enlistEvery is the minimum interval at which a peer writes its own record. enlistAgainAfter is the retry delay when the
	// roster is full.
	enlistEvery      = time.Second
	enlistAgainAfter = time.Minute
)

// Config is what a Roster needs from the code that runs its peer.
type Config struct {
	// Listed adds the peer to the roster. If it is false, the peer writes no record.
	Listed bool
	// Release and Addr go into the peer's record.
	Release string
	Addr    func() string
	Rand    *rand.Rand

	// Set publishes a retained value in a transient message. If date is not nil, it chooses the value's version. Post
	// publishes a transient message.
	Set  func(post outbox.Post, date outbox.Dater) error
	Post func(post outbox.Post) error
	// Warn reports that the peer's own record cannot be written.
	Warn func(text string, err error)
}

// Peer is what a Roster needs from its peer's protocol state.
type Peer struct {
	ID      wire.ID
	Name    string
	Visitor bool // the peer is short-lived, so no other peer waits for its answers
	Retain  time.Duration
	Log     *journal.Log
	// KnowsValues reports whether the peer has loaded the mesh's kept values. It may write records only after that.
	KnowsValues func() bool
}

// Roster is one peer's state for maintaining the list of machines. The caller must call Tend in each turn of the event loop,
// and at the time that Deadline returns.
type Roster struct {
	cfg     Config
	peer    Peer
	started time.Time
	topic   string // the topic of this peer's record
	own     Record

	begun    bool      // the peer may write records
	left     bool      // the peer is stopping
	enlisted bool      // the table of values has contained this run's record at some time
	enlistAt time.Time // when to write this peer's record; zero if no write is planned
	revision uint64    // the revision of this peer's record at the last check

	reader    *journal.Reader // reads roll calls and answers; nil until the log of transient messages exists
	call      Call
	neighbors neighbors
	check     check
	survey    survey

	// seen holds the machines that this peer has had contact with since it last started or woke from suspension. Only for these
	// machines can it tell when an absence started.
	seen     map[string]bool
	tendedAt time.Time
	wokeAt   time.Time // when the last suspension ended

	lockedOut map[string]LockedOut // by machine name; only machines that have an entry in the table of values
	limits    map[string]uint64    // how often each limit was reached
}

// New returns the roster of a peer that has just started.
func New(cfg Config, peer Peer, now time.Time) *Roster {
	return &Roster{
		cfg: cfg, peer: peer, started: now, topic: Topic(peer.Name), tendedAt: now,
		own:       Record{Release: cfg.Release, RetainMS: peer.Retain.Milliseconds(), Bundles: true},
		neighbors: neighbors{linked: map[wire.Conn]string{}, unlinkedAt: now},
		check:     check{answers: map[string]*answered{}},
		seen:      map[string]bool{},
		lockedOut: map[string]LockedOut{},
		limits:    map[string]uint64{},
	}
}

// RecordPost returns the message that sets a machine's record, or deletes the record if text is empty. The message is
// transient, so no saved log contains it. Its header makes each peer save the value to disk soon.
func RecordPost(name string, text []byte) outbox.Post {
	return outbox.Post{Topic: Topic(name), Text: text, Keep: true, Transient: true, Headers: []wire.Header{{Key: values.UrgentHeader, Value: "1"}}}
}

// Tend processes the roll calls and answers that have arrived, and publishes the messages that are due.
func (r *Roster) Tend(now time.Time) {
	if r.left {
		return
	}
	r.noteRunning(now)
	if !r.begun && r.cfg.Listed && r.peer.KnowsValues() {
		r.begin(now)
	}
	r.check.wakeAt = time.Time{}
	r.readLane(now)
	r.callForReads(now)
	if !r.begun {
		return
	}
	r.repairOwnRecord(now)
	send := func() bool { return len(r.unmarked(now, nil)) > 0 && r.post(CallTopic, nil) }
	result := r.call.Advance(now, send)
	if result != nil {
		r.mark(now, result)
	}
}

// Deadline returns when Tend must be called next. The zero time means never.
func (r *Roster) Deadline() (due time.Time) {
	if r.left {
		return time.Time{}
	}
	for _, at := range [...]time.Time{r.enlistAt, r.call.Deadline(), r.check.callAt, r.check.wakeAt} {
		if due.IsZero() || !at.IsZero() && at.Before(due) {
			due = at
		}
	}
	return due
}

// Leave deletes this peer's record. It is called when the peer shuts down.
func (r *Roster) Leave() {
	wasListed := r.begun
	r.begun = false
	r.left = true
	if !wasListed {
		return
	}
	post := RecordPost(r.peer.Name, nil)
	post.Headers = append(post.Headers, wire.Header{Key: bundlesHeader, Value: "1"})
	if r.own.Folder {
		post.Headers = append(post.Headers, wire.Header{Key: folderHeader, Value: "1"})
	}
	if err := r.cfg.Set(post, nil); err != nil {
		r.cfg.Warn("this peer cannot take itself off the roster, so `hearsay members` will list it as missing", err)
	}
}

// Suspect plans a roll call. It is called when a machine that is not marked as missing has failed to answer a request.
func (r *Roster) Suspect(now time.Time) {
	if r.begun {
		r.call.Suspect(now)
	}
}

// Limits is how often each limit was reached, by its name in the status. The caller must not change the map.
func (r *Roster) Limits() map[string]uint64 { return r.limits }

// Machines returns the machines that have a record, sorted by name.
func (r *Roster) Machines() []Machine {
	list := Machines(r.peer.Log.Values(Filters()))
	slices.SortFunc(list, func(a, b Machine) int { return strings.Compare(a.Name, b.Name) })
	return list
}

// begin is called once the peer has loaded the mesh's values. It plans a roll call, because machines may have disappeared while
// this peer was off.
func (r *Roster) begin(now time.Time) {
	r.begun = true
	r.own.Addr = r.cfg.Addr()
	r.own.Folder = r.peer.Log.Saves()
	r.enlistAt = now
	r.doubt(now)
}

// noteRunning detects whether this process was suspended, and if so clears r.seen. Pings wake a peer with a link at least
// once a second, so a pause of several seconds means a suspension.
func (r *Roster) noteRunning(now time.Time) {
	if len(r.neighbors.linked) > 0 && now.Sub(r.tendedAt) > unnoticedFor/2 {
		clear(r.seen)
		r.wokeAt = now
	}
	r.tendedAt = now
}

func (r *Roster) noteSeen(name string) {
	if len(r.seen) < values.MaxRoster {
		r.seen[name] = true
	}
}

// repairOwnRecord writes this peer's record again after another peer has changed it.
func (r *Roster) repairOwnRecord(now time.Time) {
	revision := r.revisionOf(r.topic)
	if revision != r.revision && r.enlistAt.IsZero() && !r.isEnlisted() {
		r.enlistAt = now.Add(enlistEvery)
	}
	r.revision = revision
	if !r.enlistAt.IsZero() && !now.Before(r.enlistAt) {
		r.enlist(now)
	}
}

// revisionOf returns the revision of a topic's value or deletion, or 0 if the topic has neither.
func (r *Roster) revisionOf(topic string) uint64 {
	if v := r.peer.Log.ValueTable().Get(topic); v != nil {
		return v.Revision
	}
	return 0
}

func (r *Roster) recordOf(topic string) (record Record, ok bool) {
	v := r.peer.Log.ValueTable().Get(topic)
	if v == nil {
		return Record{}, false
	}
	return Parse(v.Text)
}

// isEnlisted reports whether the table has a correct record of this peer. Once the table has had this run's record, a record
// from another peer with the same name is accepted too. Otherwise the two peers would overwrite each other forever.
func (r *Roster) isEnlisted() bool {
	record, ok := r.recordOf(r.topic)
	return ok && !record.Marked() && (r.enlisted || record == r.own)
}

func (r *Roster) enlist(now time.Time) {
	var err error
	if !r.isEnlisted() {
		err = r.cfg.Set(RecordPost(r.peer.Name, r.own.Text()), nil)
	}
	switch {
	case err == nil:
		r.enlisted = true
		r.enlistAt = time.Time{}
	case errors.Is(err, values.ErrFull):
		r.limits["roster"]++
		r.cfg.Warn("this peer is not on the roster, so no peer will miss it", err)
		r.enlistAt = now.Add(enlistAgainAfter)
	default:
		r.enlistAt = now.Add(enlistEvery)
	}
}

func (r *Roster) doubt(now time.Time) {
	if r.begun {
		r.call.Doubt(now, r.cfg.Rand)
	}
}

// post publishes a roll call or an answer, and reports whether that succeeded. A failed call is not retried: the next request
// that a machine fails to answer causes another call.
func (r *Roster) post(topic string, text []byte) bool {
	return r.cfg.Post(outbox.Post{Topic: topic, Text: text, TTL: AnswerWithin}) == nil
}

func (r *Roster) readLane(now time.Time) {
	lane := r.peer.Log.Lane()
	if lane == nil {
		return
	}
	if r.reader == nil {
		r.reader = new(lane.Delivered(false))
		filter, _ := wire.ParseFilter(callTopics) // the constant filter is valid
		lane.Select(r.reader, []wire.Filter{filter}, false)
	}
	for _, m := range lane.Read(r.reader, nil, math.MaxInt) {
		r.receive(now, &m)
	}
}

// receive processes another peer's roll call or answer.
func (r *Roster) receive(now time.Time, m *journal.Message) {
	r.noteSeen(m.Name)
	switch {
	case m.Topic == AnswerTopic:
		r.call.Answered(m.Name)
		r.takeAnswer(now, m)
	case m.Topic != CallTopic || r.peer.Visitor:
	case len(m.Text) > 0: // A call for a read marks no records, so it does not replace this peer's planned call.
		r.answerForRead(now, m.Text)
	case r.cfg.Listed:
		r.call.Called(now)
		r.post(AnswerTopic, []byte(plainAnswer))
	}
}

// unmarked returns the machines that have not answered a call, except neighbors and machines that are already marked as
// missing.
func (r *Roster) unmarked(called time.Time, answered map[string]bool) []Machine {
	absent := Absent(r.Machines(), called, answered)
	return slices.DeleteFunc(absent, func(m Machine) bool { return m.Marked() || r.isNear(m.Name) })
}

func (r *Roster) mark(now time.Time, result *Result) {
	table := r.peer.Log.ValueTable()
	for _, m := range r.unmarked(result.CalledAt, result.Answered) {
		marked, ttl := m.Mark(now.Sub(result.DoubtedAt), r.peer.Retain)
		marked.Dated = result.Prompt && r.seen[m.Name]
		post := RecordPost(m.Name, marked.Text())
		post.TTL = ttl
		old := table.Get(post.Topic)
		if old == nil { // the record's topic is not the one that its name implies, so no peer wrote it
			continue
		}
		version := result.MarkVersion(old.Version)
		table.Backdate(version)
		if r.cfg.Set(post, func(time.Time, *wire.Head) (uint64, error) { return version, nil }) != nil {
			r.Suspect(now)
			return
		}
	}
}
