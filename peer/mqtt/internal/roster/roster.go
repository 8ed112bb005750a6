// Package roster is what one MQTT server knows of the others and of their clients. It decides when the wills of a dead peer's
// clients are due. It is pure: its owner tells it what presence shows, and the time.
package roster

import (
	"cmp"
	"slices"
	"time"

	"hearsay/peer/wire"
)

const (
	// settleFor is how long the roster waits after a server has gone or returned, since others may follow within one period of
	// their heartbeats. That period is 3 s, or settlePerServer for each server if that is longer.
	settleFor       = 4 * time.Second
	settlePerServer = 60 * time.Millisecond
	// settleAtMost keeps a peer that crashes again and again from holding all wills back.
	settleAtMost = 30 * time.Second
	// turn is how long each server leaves a will to the one with the next lower ID, which may not know of it, or be dead too.
	turn = 2 * time.Second
	// maxOrphans bounds the wills that wait. Further ones are dropped and counted.
	maxOrphans = 100_000
	// maxEnded bounds the memory of published wills. Beyond it the older half is forgotten.
	maxEnded = 20_000
)

// Connection names one connection of a client, in the whole mesh.
type Connection struct {
	Name  string  `json:"name"`  // of its token, which stands for the client ID
	Since uint64  `json:"since"` // is greater for a later connection of that client
	Peer  wire.ID `json:"peer"`
}

// Supersedes reports whether c is later than another connection of its client.
func (c Connection) Supersedes(other Connection) bool {
	return cmp.Or(cmp.Compare(c.Since, other.Since), cmp.Compare(c.Peer, other.Peer)) > 0
}

// Claim is a connection with its will.
type Claim struct {
	Connection
	Will     string // encoded; empty if there is none
	Retained bool
	Delay    time.Duration
}

// orphan is a claim with a will, whose server has fallen silent.
type orphan struct {
	Claim
	due       time.Time
	confirmed bool // this server was no minority after that
}

// Roster is made by New.
type Roster struct {
	Dropped uint64 // wills beyond maxOrphans

	self    wire.ID
	present map[wire.ID]bool // servers, with this one
	absent  map[wire.ID]bool // silent servers that are not yet taken for dead
	claims  map[string][]Claim
	orphans map[string]*orphan

	firstChange, lastChange time.Time // of absent, since it was last settled; zero if there is none

	ended, endedBefore map[Connection]bool
}

// New returns the roster of a server.
func New(self wire.ID) *Roster {
	return &Roster{
		self: self, present: map[wire.ID]bool{self: true}, absent: map[wire.ID]bool{},
		claims: map[string][]Claim{}, orphans: map[string]*orphan{}, ended: map[Connection]bool{},
	}
}

// Forget drops what is present, for an owner that is about to tell all of it anew.
func (r *Roster) Forget() {
	r.present = map[wire.ID]bool{r.self: true}
	clear(r.claims)
}

// ServerArrived says that another server is in reach.
func (r *Roster) ServerArrived(now time.Time, peer wire.ID) {
	r.present[peer] = true
	if r.absent[peer] {
		delete(r.absent, peer)
		r.unsettle(now)
	}
}

// ServerLeft says that another server has stopped, or fallen silent.
func (r *Roster) ServerLeft(now time.Time, peer wire.ID, silent bool) {
	delete(r.present, peer)
	if silent {
		r.absent[peer] = true
		r.unsettle(now)
	}
}

func (r *Roster) unsettle(now time.Time) {
	r.lastChange = now
	if r.firstChange.IsZero() {
		r.firstChange = now
	}
}

// Arrived notes a connection. It reports whether its will has been published, which its server may not know.
func (r *Roster) Arrived(c Claim) (ended bool) {
	claims := append(r.claims[c.Name], c)
	r.claims[c.Name] = claims
	newest, _ := r.Newest(c.Name)
	for i := range claims {
		if claims[i].Connection != newest {
			claims[i].Will = "" // also if the later connection ends before the server of this one falls silent
		}
	}
	if o := r.orphans[c.Name]; o != nil && !o.Supersedes(c.Connection) {
		delete(r.orphans, c.Name)
	}
	return r.hasEnded(c.Connection)
}

func (r *Roster) hasEnded(c Connection) bool { return r.ended[c] || r.endedBefore[c] }

// Left notes the end of a connection. Unless its server has fallen silent, that has seen to the will.
func (r *Roster) Left(now time.Time, left Connection, silent bool) {
	i := slices.IndexFunc(r.claims[left.Name], func(c Claim) bool { return c.Connection == left })
	if i < 0 {
		return
	}
	c := r.claims[left.Name][i]
	r.claims[c.Name] = slices.Delete(r.claims[c.Name], i, i+1)
	if len(r.claims[c.Name]) == 0 {
		delete(r.claims, c.Name)
	}
	switch {
	case !silent || c.Will == "" || r.hasEnded(c.Connection):
	case len(r.orphans) >= maxOrphans:
		r.Dropped++
	default:
		r.orphans[c.Name] = &orphan{Claim: c, due: now.Add(c.Delay)}
	}
}

// Newest returns the latest connection of a client, and whether it has one at another server.
func (r *Roster) Newest(name string) (newest Connection, elsewhere bool) {
	for _, c := range r.claims[name] {
		elsewhere = elsewhere || c.Peer != r.self
		if c.Supersedes(newest) {
			newest = c.Connection
		}
	}
	return newest, elsewhere
}

// Ended says that some server has published the will of a connection.
func (r *Roster) Ended(c Connection) {
	if o := r.orphans[c.Name]; o != nil && o.Connection == c {
		delete(r.orphans, c.Name)
	}
	if len(r.ended) >= maxEnded/2 {
		r.endedBefore = r.ended
		r.ended = map[Connection]bool{}
	}
	r.ended[c] = true
}

// Due returns the wills that this server must publish now, and takes them for published.
func (r *Roster) Due(now time.Time) (due []Claim) {
	if !r.settled(now) || len(r.present) < len(r.absent) {
		return nil // a minority is probably the part that was cut off
	}
	clear(r.absent)
	wait := time.Duration(r.rank()) * turn
	for name, o := range r.orphans {
		if !o.confirmed && o.due.Before(now) {
			o.due = now
		}
		o.confirmed = true
		if now.Sub(o.due) >= wait {
			due = append(due, o.Claim)
			delete(r.orphans, name)
		}
	}
	due = r.withoutReturned(due)
	slices.SortFunc(due, func(a, b Claim) int { return cmp.Compare(a.Name, b.Name) })
	for _, c := range due {
		r.Ended(c.Connection)
	}
	return due
}

func (r *Roster) settled(now time.Time) bool {
	quiet := max(settleFor, time.Duration(len(r.present)+len(r.absent))*settlePerServer)
	if !r.firstChange.IsZero() && now.Sub(r.lastChange) < quiet && now.Sub(r.firstChange) < settleAtMost {
		return false
	}
	r.firstChange = time.Time{}
	return true
}

// rank is how many present servers have a lower ID.
func (r *Roster) rank() (lower int) {
	for peer := range r.present {
		if peer < r.self {
			lower++
		}
	}
	return lower
}

// withoutReturned drops the retained wills that a later connection has too: that client has returned under another ID.
func (r *Roster) withoutReturned(due []Claim) []Claim {
	if len(due) == 0 {
		return nil
	}
	latest := map[string]uint64{}
	for _, claims := range r.claims {
		for _, c := range claims {
			latest[c.Will] = max(latest[c.Will], c.Since)
		}
	}
	return slices.DeleteFunc(due, func(c Claim) bool { return c.Retained && latest[c.Will] > c.Since })
}
