package watch

import (
	"reflect"
	"slices"
	"time"

	"hearsay/lab/fleet"
)

// Batch is a State of which only that is told which has changed since the one before. Lists hold each thing once, as it is now.
type Batch struct {
	State
	New  []int      `json:"new,omitempty"`  // which of Links were not there before, by index
	Gone []LostLink `json:"gone,omitempty"` // links that are no more
}

// A Batch is for people, and they see no more than so much at once. The rest can be asked for.
const (
	batchMessages = 24
	batchHops     = 2000 // of these messages; then those of the older ones are left out
	batchEvents   = 100
	// figuresEvery is how often figures are counted again while things change.
	figuresEvery = 250 * time.Millisecond
)

// feed is the part that remembers what a page was sent last, so that a Batch has only what has changed since.
//
// Invariant: batches are numbered without gaps, and an empty one gets no number.
type feed struct {
	env       *environment
	topology  *topology
	tables    *valueTables
	messages  *messageLog
	inventory *inventory
	explainer *explainer

	sent      sent        // what the batches so far add up to
	gone      int         // how many messages no peer has any more, as the last Grid counted them
	figuresAt time.Time   // when the figures were last counted for a batch
	exact     bool        // the next batch is of one instant, at which a person may stop
	pace      *fleet.Pace // the fleet's pace now; nil unless the fleet can be paused
}

// sent is what a page has.
type sent struct {
	seq     uint64           // the number of the last batch
	peers   map[int]PeerView // the peers, by number
	links   map[pair]Link    // the links, by their two places
	cut     [][]int          // the sides of the network
	figures Figures
	grid    *Grid
	tables  *Tables
	pace    fleet.Pace
	paceAt  time.Time // when the pace was sent
}

func newFeed(env *environment, topo *topology, tables *valueTables, messages *messageLog, inv *inventory, xp *explainer) *feed {
	return &feed{
		env: env, topology: topo, tables: tables, messages: messages, inventory: inv, explainer: xp,
		sent: sent{peers: map[int]PeerView{}, links: map[pair]Link{}},
	}
}

func (fd *feed) setPace(pace fleet.Pace) { fd.pace = &pace }

// makeExact says that the next batch is of one instant, so that it must be up to date in everything.
func (fd *feed) makeExact() { fd.exact = true }

// makeFiguresDue has the figures counted for the next batch.
func (fd *feed) makeFiguresDue() { fd.figuresAt = time.Time{} }

func (fd *feed) goneMessages() int { return fd.gone }

// addSent fills in what a State takes from the last batches.
func (fd *feed) addSent(s *State) {
	s.Seq = fd.sent.seq
	s.Grid = fd.sent.grid
	s.Tables = fd.sent.tables
	s.Pace = fd.pace
}

// addTopology adds the peers, the links and the cut to a batch, where they have changed.
func (fd *feed) addTopology(b *Batch) {
	for _, v := range fd.topology.viewPeers() {
		if !reflect.DeepEqual(v, fd.sent.peers[v.Number]) {
			fd.sent.peers[v.Number] = v
			b.Peers = append(b.Peers, v)
		}
	}
	links := fd.topology.allLinks()
	for _, k := range sortedPairs(fd.sent.links) {
		if l := fd.sent.links[k]; links[k] == nil {
			delete(fd.sent.links, k)
			b.Gone = append(b.Gone, LostLink{l.From, l.To})
		}
	}
	for _, k := range sortedPairs(links) {
		was, there := fd.sent.links[k]
		if !there {
			b.New = append(b.New, len(b.Links))
		}
		if l := *links[k]; l != was {
			fd.sent.links[k] = l
			b.Links = append(b.Links, l)
		}
	}
	if cut := fd.topology.cut(); !slices.EqualFunc(cut, fd.sent.cut, slices.Equal) {
		b.Cut = cut
		fd.sent.cut = cut
	}
}

// addMeasures adds what is costly to work out, if it is due and has changed: the Grid, the Tables and the figures. The batch must
// have its lists already.
func (fd *feed) addMeasures(b *Batch, now time.Time, figures func() Figures) {
	due := now.Sub(fd.figuresAt) >= figuresEvery
	gone := fd.gone
	if due || fd.exact {
		fd.changedState(b)
	}
	reshaped := len(b.Peers)+len(b.Links)+len(b.Gone)+len(b.Faults) > 0 || fd.gone != gone
	// The figures of nodes show each value that one lacks.
	if due || fd.exact && (reshaped || fd.env.nodes && len(b.Messages) > 0) {
		fd.figuresAt = now
		fd.changedFigures(b, figures())
	}
	fd.exact = false
}

func (fd *feed) changedFigures(b *Batch, f Figures) {
	if reflect.DeepEqual(f, fd.sent.figures) {
		return
	}
	if f.Expired != fd.sent.figures.Expired {
		// Time alone expires a message, and no event says which. The next batch has those that look different.
		fd.messages.markOpenDirty()
	}
	b.Figures = f
	fd.sent.figures = f
}

// changedState adds the Grid and the Tables to a batch, if they are not as a page was last told.
func (fd *feed) changedState(b *Batch) {
	grid, gone := fd.inventory.grid()
	fd.gone = gone
	if !reflect.DeepEqual(grid, fd.sent.grid) {
		b.Grid = grid
		fd.sent.grid = grid
	}
	if tables := fd.tables.view(); !reflect.DeepEqual(tables, fd.sent.tables) {
		b.Tables = tables
		fd.sent.tables = tables
	}
}

// finish adds the pace to a batch, and numbers it. It returns nil for one that is empty.
func (fd *feed) finish(b *Batch, now time.Time) *Batch {
	// A paused clock moves by steps, which a page cannot foresee.
	if fd.pace != nil && (*fd.pace != fd.sent.pace || fd.pace.Paused && !now.Equal(fd.sent.paceAt)) {
		b.Pace = fd.pace
		fd.sent.pace = *fd.pace
		fd.sent.paceAt = now
	}
	if b.empty() {
		return nil
	}
	fd.sent.seq++
	b.Seq = fd.sent.seq
	return b
}

func (b *Batch) empty() bool {
	return len(b.Peers)+len(b.Links)+len(b.Gone)+len(b.Messages)+len(b.Events)+len(b.Discoveries)+len(b.Heals)+len(b.Faults) == 0 &&
		b.Cut == nil && b.Figures.Roots == nil && b.Grid == nil && b.Tables == nil && b.Pace == nil && b.Workload == nil
}

// changedMessages are those that look another way than when they were last told of, the newest if there are too many.
func (fd *feed) changedMessages() (out []MessageView) {
	hops := 0
	for _, msg := range slices.Backward(fd.messages.takeDirty()) {
		if !msg.shown() || len(out) >= batchMessages {
			continue
		}
		v := fd.explainer.viewMessage(msg)
		look := v.look()
		if look == msg.look {
			continue
		}
		msg.look = look
		if hops += len(v.Hops.To); hops > batchHops {
			v.Hops = nil
		}
		out = append(out, v)
	}
	slices.Reverse(out)
	return out
}

// look is what makes a message worth telling of again.
type look struct {
	delivered, expected, expired, duplicates, hops, senders int
	took                                                    float64
	topic, text                                             string // spans may tell of a message before its peers do
	probe, confirmed, died                                  bool
}

func (v *MessageView) look() look {
	l := look{
		delivered: v.Heard, expected: v.Owed, expired: v.Expired, duplicates: v.Further, hops: len(v.Hops.To),
		took: v.Took, topic: v.Topic, text: v.Text, probe: v.Probe, confirmed: true, died: v.Died,
	}
	for _, from := range v.Hops.From {
		if from > 0 {
			l.senders++
		}
	}
	return l
}
