package nemesis_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// peerNames are four, so that a partition can leave a link on each side.
var peerNames = []string{"a", "b", "c", "d"}

// An action is what the nemesis does in one step.
type action string

const (
	partition    action = "partition"         // no packet passes between the peers and the others
	deafen       action = "one-way partition" // the peers get no packet from the others
	heal         action = "heal"
	kill         action = "kill"      // SIGKILL, to all the peers at once
	terminate    action = "terminate" // SIGTERM
	start        action = "start"
	pause        action = "pause" // SIGSTOP
	unpause      action = "unpause"
	killReader   action = "kill reader"
	resumeReader action = "resume reader" // at the peer

	flood          action = "flood"       // the peer publishes more than fits into memory
	freeze         action = "freeze disk" // writes and syncs wait
	thaw           action = "thaw disk"
	fill           action = "fill disk"
	free           action = "free disk"
	replace        action = "replace"               // by a new machine with an empty folder
	replaceStalled action = "replace, with a stall" // of the new machine's disk during the copy
	audit          action = "audit"                 // the peer's whole log is read
)

// A step is one action of the nemesis.
type step struct {
	delay  time.Duration // after the step before has taken effect
	action action
	reader string
	peers  []string
}

func (s step) String() string {
	return strings.Join(strings.Fields(fmt.Sprint(s.action, " ", s.reader, " ", strings.Join(s.peers, ","))), " ")
}

// One delay in longDelayEvery is long enough for a silent link to end, which takes three seconds.
const (
	shortDelay     = 600 * time.Millisecond
	longDelay      = 4 * time.Second
	longDelayEvery = 16
)

// A deck deals all its cards in a random order before it deals one again. So a short plan has every kind of fault.
type deck[T any] struct {
	cards []T
	left  []T
}

func (d *deck[T]) draw(random *rand.Rand) T {
	if len(d.left) == 0 {
		d.left = shuffled(random, d.cards)
	}
	card := d.left[0]
	d.left = d.left[1:]
	return card
}

func shuffled[T any](random *rand.Rand, items []T) []T {
	items = slices.Clone(items)
	random.Shuffle(len(items), func(i, j int) { items[i], items[j] = items[j], items[i] })
	return items
}

// A peerFault is an action on so many peers at most. On all peers it is a blackout.
type peerFault struct {
	action action
	most   int
}

// A planner draws the steps of the nemesis.
type planner struct {
	random  *rand.Rand
	network deck[action] // heal stands for a round without a partition
	faults  deck[peerFault]
	readers deck[string]
	steps   []step
}

// plan returns the steps for a seed. More rounds only add steps.
func plan(seed uint64, rounds int, readers []string) []step {
	p := newPlanner(seed, readers)
	for range rounds {
		p.round()
	}
	return p.steps
}

func newPlanner(seed uint64, readers []string) *planner {
	return &planner{
		random:  rand.New(rand.NewPCG(seed, 0)),
		network: deck[action]{cards: []action{partition, deafen, heal, heal}},
		faults:  deck[peerFault]{cards: []peerFault{{kill, 2}, {kill, len(peerNames)}, {terminate, 1}, {pause, 2}}},
		readers: deck[string]{cards: readers},
	}
}

// round begins faults that overlap, and ends them in a random order. The next round does not wait for the mesh to recover.
func (p *planner) round() {
	ends := p.disturb()
	fault := p.faults.draw(p.random)
	victims := peerNames
	if fault.most < len(peerNames) {
		victims = p.somePeers(fault.most)
	}
	p.add(step{action: fault.action, peers: victims})
	undo := start
	if fault.action == pause {
		undo = unpause
	}
	for _, victim := range victims {
		ends = append(ends, step{action: undo, peers: []string{victim}})
	}
	p.end(shuffled(p.random, ends), victims)
}

// disturb kills readers, perhaps during a partition, and returns the steps that end this.
func (p *planner) disturb() (ends []step) {
	// A partition comes first, since only peers that run can show its effect.
	if cut := p.network.draw(p.random); cut != heal {
		p.add(step{action: cut, peers: p.somePeers(2)})
		ends = append(ends, step{action: heal})
	}
	for _, reader := range slices.Compact([]string{p.readers.draw(p.random), p.readers.draw(p.random)}) {
		p.add(step{action: killReader, reader: reader})
		ends = append(ends, step{action: resumeReader, reader: reader, peers: p.somePeers(1)})
	}
	return ends
}

// end adds the steps that end a round's faults. A reader resumes only when its peer is back.
func (p *planner) end(ends []step, away []string) {
	away = slices.Clone(away)
	for len(ends) > 0 {
		i := slices.IndexFunc(ends, func(s step) bool { return s.action != resumeReader || !slices.Contains(away, s.peers[0]) })
		next := ends[i]
		ends = slices.Delete(ends, i, i+1)
		away = slices.DeleteFunc(away, func(name string) bool { return slices.Contains(next.peers, name) })
		p.add(next)
	}
}

func (p *planner) add(s step) {
	s.delay = time.Duration(p.random.Int64N(int64(shortDelay)))
	if p.random.IntN(longDelayEvery) == 0 {
		s.delay = longDelay
	}
	p.steps = append(p.steps, s)
}

func (p *planner) somePeers(most int) []string {
	return shuffled(p.random, peerNames)[:1+p.random.IntN(most)]
}
