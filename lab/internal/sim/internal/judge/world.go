package judge

import (
	"hash/maphash"
	"math"
	"time"

	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
	"hearsay/internal/quantity"
	"hearsay/lab/internal/sim/armed"
	"hearsay/lab/internal/sim/budget"
)

// Config holds the settings of a simulation on which the guarantees depend. No field has a default.
type Config struct {
	// These fields are those of sim.Config.
	Latency     quantity.Range
	Jitter      quantity.Share
	Bandwidth   quantity.Bytes
	Loss        quantity.Share
	NoMulticast bool
	Domains     int
	Join        bool
	Serve       int
	Retain      time.Duration
	RetainBytes quantity.Bytes
	Memory      quantity.Bytes
	SyncEvery   time.Duration
	Limits      int
	Scale       int

	DefaultRetain time.Duration // The retention time of a peer that has no flag for it.
	DialTimeout   time.Duration // The longest time that a dial may take.
	RetransmitMax time.Duration // The longest time that TCP waits before it retransmits.
}

// Violation describes a broken guarantee.
type Violation struct {
	Rule string
	What string
	Host *Host    // The host at which it shows, or nil.
	From *Speaker // The publisher of the message that it is about, or nil.
	Seq  uint64
}

// FollowUp is a check that is due later. The judge has no timers, so the machine must call Check after the delay.
type FollowUp struct {
	After time.Duration
	Check func()
}

// World is the judge's record of one simulation. It checks the guarantees that involve more than one host. It decides
// which deliveries are required, and which losses the injected faults allow.
type World struct {
	Ledger Ledger

	cfg    Config
	armed  *armed.Tally
	broken func(Violation)
	burden budget.Counts // What users have put up with, except for false alarms.

	now     time.Duration
	network Network
	hosts   []*Host
	byID    map[wire.ID]*Host // It has the ID of every run.
	readers []*Reader

	calm       calm          // When faults were in effect.
	lastFault  time.Duration // When a fault last hit the network or a long-running peer.
	allDownAt  time.Duration // When a peer last started while all others were down or stopping.
	reckonedAt time.Duration // When the mesh was whole again after the last fault. It is 0 until then.
	lesser     []*Host       // The hosts with a lower retention or size limit than the Config's.

	lacked map[uint64]bool // The publishers of which a peer has told a neighbor that it lacks a message.

	notesArrivals bool // Each host's judge records when messages arrive.
	guesses       guesses
	replays       []*Replay
	waits         []*Wait

	values *valueJudge // It is nil unless kept values are judged.
	tokens map[tokenID]*heldToken
	crew   *crew // It is nil unless a consumer group is judged.

	links     linkJudge
	ages      ageJudge
	disks     diskJudge
	transient transientJudge
	bundles   bundleJudge
}

// linkJudge checks the peers' links, the connectivity of the mesh, and the bounds on each peer's state.
type linkJudge struct {
	w *World
}

// ageJudge computes how wrong a peer may be about the age of a message.
type ageJudge struct {
	w *World

	drift        float64 // The largest difference from 1 that the speed of any clock has had.
	copiesExpire bool    // Some value has a time to live, so events may have one too.
	hops         int     // The most links that a delivered message has passed.
}

// diskJudge records power cuts and disk damage on all hosts, and decides which losses they excuse.
type diskJudge struct {
	w *World

	power power
	hits  map[outbox.ID][]hit // The disk damage that has hit each message.
}

// transientJudge records the transient messages that were published.
type transientJudge struct {
	w *World

	chatters  []*chatter
	chatBytes int // The size of all transient messages, including the overhead of keeping them.
}

// New returns the judge of a simulation that has no hosts yet. The judge records the coverage of its rules in tally. It
// calls broken for each violation that a report reveals.
func New(cfg Config, tally *armed.Tally, broken func(Violation)) *World {
	w := &World{
		cfg:    cfg,
		armed:  tally,
		broken: broken,
		byID:   map[wire.ID]*Host{},
		tokens: map[tokenID]*heldToken{},
		calm:   calm{since: -1},
		// The seed compares texts within one run only: it decides nothing.
		Ledger: Ledger{byName: map[wire.Origin]int{}, seed: maphash.MakeSeed()},
	}
	w.links.w = w
	w.ages.w = w
	w.disks.w = w
	w.transient.w = w
	return w
}

// NoteTime records the virtual time. All reports and questions refer to that time, until the next call.
func (w *World) NoteTime(now time.Duration) { w.now = now }

// NoteClockSpeed records that some host's clock runs at the given speed from now on.
func (w *World) NoteClockSpeed(speed float64) { w.ages.drift = max(w.ages.drift, math.Abs(speed-1)) }

func (w *World) violate(rule, what string) { w.broken(Violation{Rule: rule, What: what}) }

// violateAt notes that a promise was broken at a host, about a message.
func (w *World) violateAt(h *Host, s *Speaker, seq uint64, rule, what string) {
	w.broken(Violation{Rule: rule, What: what, Host: h, From: s, Seq: seq})
}

// NameOf returns the name of the host at which the peer with the given ID runs or has run.
func (w *World) NameOf(id wire.ID) string {
	if h := w.byID[id]; h != nil {
		return h.Name
	}
	return id.Short()
}
