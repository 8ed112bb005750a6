package roll

import (
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"hearsay/internal/outbox"
	"hearsay/peer/internal/values"
	"hearsay/peer/journal"
	"hearsay/peer/wire"
)

const (
	// enlistEvery is how often a peer writes its own record, at most, and enlistAgainAfter when it tries again at a full roster.
	enlistEvery      = time.Second
	enlistAgainAfter = time.Minute
)

// Config is what a roster needs of the shell that runs its peer.
type Config struct {
	// Listed makes the peer one of the machines. Without it, the peer writes no record.
	Listed bool
	// Release and Addr go into the peer's record.
	Release string
	Addr    func() string
	Rand    *rand.Rand

	// Set publishes a transient value, whose version date chooses unless it is nil. Post publishes a transient message.
	Set  func(post outbox.Post, date outbox.Dater) error
	Post func(post outbox.Post) error
	// Warn reports that the peer's own record cannot be written.
	Warn func(text string, err error)
}

// Peer is what a roster needs of the core of its peer.
type Peer struct {
	ID      wire.ID
	Name    string
	Visitor bool // the peer ends soon, so no peer waits for its answers
	Retain  time.Duration
	Log     *journal.Log
	// KnowsValues reports whether the peer has the mesh's values, and so may write.
	KnowsValues func() bool
}

// Roster is one peer's part in the list of machines. The shell calls Tend in each turn, and at the Deadline.
type Roster struct {
	cfg     Config
	peer    Peer
	started time.Time
	topic   string // of this peer's record
	own     Record

	begun    bool      // the peer may write records
	left     bool      // the peer is stopping
	enlisted bool      // the table has had this run's record
	enlistAt time.Time // when that record is written; zero if no write is planned
	revision uint64    // of that record, when it was last looked at

	reader    *journal.Reader // reads calls and answers; nil until the transient lane opens
	call      Call
	neighbors neighbors
	check     check

	// seen has the machines that this peer has had contact with since it last started or woke. It can date only their absence.
	seen     map[string]bool
	tendedAt time.Time

	lockedOut map[string]LockedOut // by name; only machines that the table has an entry for
	limits    map[string]uint64    // how often each limit was reached
}

// New returns the roster of a peer that has just started.
func New(cfg Config, peer Peer, now time.Time) *Roster {
	return &Roster{
		cfg: cfg, peer: peer, started: now, topic: Topic(peer.Name), tendedAt: now,
		own:       Record{Release: cfg.Release, RetainMS: peer.Retain.Milliseconds()},
		neighbors: neighbors{linked: map[wire.Conn]string{}, unlinkedAt: now},
		check:     check{answers: map[string]*answered{}},
		seen:      map[string]bool{},
		lockedOut: map[string]LockedOut{},
		limits:    map[string]uint64{},
	}
}

// RecordPost sets a machine's record, or without a text deletes it. It is in no log, and each disk saves it soon.
func RecordPost(name string, text []byte) outbox.Post {
	return outbox.Post{Topic: Topic(name), Text: text, Keep: true, Transient: true, Headers: []wire.Header{{Key: values.UrgentHeader, Value: "1"}}}
}

// Tend takes the calls and answers that have arrived, and publishes what is due.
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
	r.tendOwnRecord(now)
	send := func() bool { return len(r.unmarked(now, nil)) > 0 && r.post(CallTopic, nil) }
	result := r.call.Advance(now, send)
	if result != nil {
		r.mark(now, result)
	}
}

// Deadline is when Tend is due next. The zero time means never.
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

// Leave deletes the record of a peer that stops.
func (r *Roster) Leave() {
	wasListed := r.begun
	r.begun = false
	r.left = true
	if !wasListed {
		return
	}
	if err := r.cfg.Set(RecordPost(r.peer.Name, nil), nil); err != nil {
		r.cfg.Warn("this peer cannot take itself off the roster, so `peer members` will list it as missing", err)
	}
}

// Suspect is called when a machine without a mark has not answered a question. It plans a roll call.
func (r *Roster) Suspect(now time.Time) {
	if r.begun {
		r.call.Suspect(now)
	}
}

// Limits is how often each limit was reached, by its name in the status. The caller must not change the map.
func (r *Roster) Limits() map[string]uint64 { return r.limits }

// Machines returns the machines that have a record, in the order of their names.
func (r *Roster) Machines() []Machine {
	list := Machines(r.peer.Log.Values(Filters()))
	slices.SortFunc(list, func(a, b Machine) int { return strings.Compare(a.Name, b.Name) })
	return list
}

// begin is called once the peer knows the mesh's values. Machines may have gone while it was off.
func (r *Roster) begin(now time.Time) {
	r.begun = true
	r.own.Addr = r.cfg.Addr()
	r.enlistAt = now
	r.doubt(now)
}

// noteRunning notices that the peer was suspended. Pings give a peer with a link a turn each second.
func (r *Roster) noteRunning(now time.Time) {
	if len(r.neighbors.linked) > 0 && now.Sub(r.tendedAt) > unnoticedFor/2 {
		clear(r.seen)
	}
	r.tendedAt = now
}

func (r *Roster) noteSeen(name string) {
	if len(r.seen) < values.MaxRoster {
		r.seen[name] = true
	}
}

// tendOwnRecord writes this peer's record again after another peer has changed it.
func (r *Roster) tendOwnRecord(now time.Time) {
	revision := r.revisionOf(r.topic)
	if revision != r.revision && r.enlistAt.IsZero() && !r.isEnlisted() {
		r.enlistAt = now.Add(enlistEvery)
	}
	r.revision = revision
	if !r.enlistAt.IsZero() && !now.Before(r.enlistAt) {
		r.enlist(now)
	}
}

// revisionOf is 0 for a topic that has neither a value nor a deletion.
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

// isEnlisted reports whether the table has a true record of this peer. Once it has had one, that of a peer with the same name will do:
// the two would otherwise take turns for ever.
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

// post publishes a call or an answer, and reports whether it could. If not, the next question that a machine leaves unanswered
// causes another call.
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
		filter, _ := wire.ParseFilter(callTopics) // it is one
		lane.Select(r.reader, []wire.Filter{filter}, false)
	}
	for _, m := range lane.Read(r.reader, nil, math.MaxInt) {
		r.receive(now, &m)
	}
}

// receive takes another peer's call or answer.
func (r *Roster) receive(now time.Time, m *journal.Message) {
	r.noteSeen(m.Name)
	switch {
	case m.Topic == AnswerTopic:
		r.call.Answered(m.Name)
		r.takeAnswer(now, m)
	case m.Topic != CallTopic || r.peer.Visitor:
	case len(m.Text) > 0: // The call is for a read. Its caller marks no record, so it settles no doubt.
		r.answerForRead(now, m.Text)
	case r.cfg.Listed:
		r.call.Called(now)
		r.post(AnswerTopic, []byte(plainAnswer))
	}
}

// unmarked returns the machines without a mark that have not answered a call, and are no neighbors.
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
		if old == nil { // its topic is none that a peer writes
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
