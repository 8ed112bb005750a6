package group

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/member/presence"
	"hearsay/internal/core/read/readers"
	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
)

const (
	// pollEvery is how often a Peer rechecks conditions that have no deadline, such as an incomplete view of presence or a
	// full outbox.
	pollEvery = 20 * time.Millisecond
	// urgentHeader makes every peer write a transient value to disk within a second. It equals values.UrgentHeader.
	urgentHeader = "save-soon"
)

// Config holds what a Peer needs from the node or the simulator that runs it.
type Config struct {
	Self     wire.Origin // identifies this run of the peer
	Name     string      // the peer's name
	Log      *journal.Log
	Presence *presence.State // the caller must keep the view of presence current while Peer.Active is true
	Retain   time.Duration

	// ValuesDamaged is true if the peer found damage in its saved values when it started. Any record may have been among them.
	ValuesDamaged bool

	// HasValues reports whether the value table has the values of all reachable peers.
	HasValues func() bool
	// HasSynced reports whether the values up to a revision are on disk, and otherwise requests a
	// sync. It returns true at a peer without a data folder.
	HasSynced func(revision uint64) bool
	// Set queues a retained value for publishing. If it returns outbox.ErrBusy, the Peer retries later.
	Set func(now time.Time, post *outbox.Post) error
	// Report notifies the operator of a loss or an error.
	Report func(Report)
}

// Report is a warning about a group for the operator. It has either a loss or an error.
type Report struct {
	Group string
	readers.Losses
	Cause journal.GapCause // the cause of the last gap
	Err   error

	Unread bool // Err says that no member reads some of the group's filters any more.
}

// Peer manages the members of all consumer groups at one peer.
type Peer struct {
	cfg     Config
	groups  []*group
	cursors readers.Set[*shard] // the cursors of the open shards
	joined  int                 // the number of members that have joined; used for member IDs
	limits  map[string]uint64

	inquiries int       // the number of inquiries that this peer has opened; used for their IDs
	answers   []*answer // one for each open inquiry of another peer that names this one
	revision  uint64    // the value table's revision when it was last searched for inquiries

	staleRosters bool      // a token of a group has changed
	wrote        bool      // this turn has set a value, or changed a token
	more         bool      // a cursor's queue was full, so the log may have more messages for it
	due          time.Time // see Deadline
}

// NewPeer returns a peer without members. Until one joins, it only answers the inquiries of other peers.
func NewPeer(cfg Config) *Peer { return &Peer{cfg: cfg, limits: map[string]uint64{}} }

// Join adds a member. A later call of Tend admits or rejects it. Tend calls changed whenever the member's State changes.
func (p *Peer) Join(now time.Time, options Options, changed func()) (*Member, error) {
	filters, err := options.complete()
	if err != nil {
		return nil, err
	}
	p.joined++
	m := &Member{options: options, filters: filters, changed: changed, joinedAt: now, admitBy: now.Add(admitWithin)}
	m.token = token{
		ID: fmt.Sprintf("%s-%06d", p.cfg.Self, p.joined), Label: options.Label, Shards: options.shards(), Filters: digest(options.Topics),
		Width: max(1, len(options.Topics)),
	}
	if m.serial, err = p.cfg.Presence.Hold(Key(options.Name), m.token.data()); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNotAdmitted, err)
	}
	m.announced = m.token
	m.position = p.positionNow(now, options.History)
	m.group = p.groupOf(options.Name)
	m.group.members = append(m.group.members, m)
	p.touchTokens()
	return m, nil
}

// positionNow is the position of a reader that begins now.
func (p *Peer) positionNow(now time.Time, history bool) string {
	r := readers.Open(p.cfg.Log, now, p.cfg.Self, readers.Options{Own: true, History: history, Resumable: true, NoTransient: true})
	return r.Position(now)
}

func (p *Peer) groupOf(name string) *group {
	if i := slices.IndexFunc(p.groups, func(g *group) bool { return g.name == name }); i >= 0 {
		return p.groups[i]
	}
	g := &group{peer: p, name: name, key: Key(name)}
	p.groups = append(p.groups, g)
	return g
}

// Active reports whether the peer has a member.
func (p *Peer) Active() bool { return len(p.groups) > 0 }

// Idle reports whether Tend has nothing to do.
func (p *Peer) Idle() bool {
	return !p.Active() && len(p.answers) == 0 && p.revision == p.cfg.Log.ValueTable().Revision()
}

// See notifies the Peer of changes in presence. The caller must call Tend later in the same turn.
func (p *Peer) See(changes []presence.Change) {
	if !p.Active() {
		return
	}
	for _, c := range changes {
		p.staleRosters = p.staleRosters || strings.HasPrefix(c.Name, Prefix)
		for _, g := range p.groups {
			if g.key == c.Name {
				g.notePresence(c)
			} else if strings.HasPrefix(c.Name, g.key) {
				g.standby.stale = true
			}
		}
	}
}

// Tend advances all groups. Call it in every turn of the event loop, after the log and presence have processed the input.
// Tend reports whether it set a retained value or changed a presence token. If so, the caller must publish the values first,
// then advance presence, and then run another turn.
func (p *Peer) Tend(now time.Time) (wrote bool) {
	p.due = time.Time{}
	p.tendAnswers(now)
	if p.Active() {
		p.tendGroups(now)
	}
	wrote = p.wrote
	p.wrote = false
	return wrote
}

func (p *Peer) tendGroups(now time.Time) {
	p.more = false
	p.cursors.Turn(p.cfg.Log, func() time.Time { return now }, (*shard).fill)
	p.readRosters()
	for _, g := range p.groups {
		g.tend(now)
	}
	p.groups = slices.DeleteFunc(p.groups, func(g *group) bool { return len(g.members) == 0 })
	p.wakeAt(p.cursors.Deadline())
	if p.more {
		p.wakeAt(now)
	}
}

func (p *Peer) readRosters() {
	if !p.staleRosters {
		return
	}
	p.staleRosters = false
	byKey := rosters(p.cfg.Presence.Tokens())
	for _, g := range p.groups {
		g.see(byKey[g.key])
	}
}

// Stop saves the progress of all members, and ends them. The caller must then release their presence tokens.
func (p *Peer) Stop(now time.Time, why error) {
	for _, g := range p.groups {
		g.stop(now, why)
	}
	p.groups = nil
	p.answers = nil
}

// Deadline returns when Tend must next be called if no input arrives. The zero time means never.
func (p *Peer) Deadline() time.Time {
	if !p.Active() && len(p.answers) == 0 {
		return time.Time{}
	}
	return p.due
}

// Limits returns how often each named limit was reached. The map is not a copy.
func (p *Peer) Limits() map[string]uint64 { return p.limits }

func (p *Peer) wakeAt(t time.Time) {
	if !t.IsZero() && (p.due.IsZero() || t.Before(p.due)) {
		p.due = t
	}
}

// passed reports whether time t has been reached. If not, it schedules a call of Tend for t.
func (p *Peer) passed(now, t time.Time) bool {
	if now.Before(t) {
		p.wakeAt(t)
		return false
	}
	return true
}

func (p *Peer) touchTokens() {
	p.staleRosters = true
	p.wrote = true
}

// set queues a hidden retained value. It reports failures to the operator, except outbox.ErrBusy and outbox.ErrReplaced.
func (p *Peer) set(now time.Time, group string, post outbox.Post) error {
	post.Keep = true
	post.Hidden = true
	err := p.cfg.Set(now, &post)
	switch {
	case err == nil:
		p.wrote = true
	case errors.Is(err, outbox.ErrBusy):
		p.wakeAt(now.Add(pollEvery))
	case !errors.Is(err, outbox.ErrReplaced):
		p.limits["group-record"]++
		p.cfg.Report(Report{Group: group, Err: fmt.Errorf("its position cannot be saved, so the next member repeats more: %w", err)})
	}
	return err
}

// remove deletes a record, unless the record's writer has replaced it in the meantime.
func (p *Peer) remove(now time.Time, e *entry) {
	post := outbox.Post{Topic: e.value.Topic, Replaces: e.value.ID(), Transient: e.value.Transient || e.Shard != startShard}
	_ = p.set(now, e.Group, post) // After a failure, a later call removes the record.
}
