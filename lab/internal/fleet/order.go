package fleet

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"hearsay/internal/quantity"
)

// Order is what a person asks for. Its peers are words, and it may mean several faults.
type Order struct {
	// Fault is a FaultKind, or restart (stop and start), or Blackout, or scale (start or stop until Count peers run).
	Fault string `json:"fault"`
	// Peers are those that it is done to: see Select. Without them, delay, loss and blackout are of all.
	Peers string `json:"peers,omitempty"`
	// Groups are those of a partition: 1,2,3/4,5,6. One group alone is cut off from all others.
	Groups string           `json:"groups,omitempty"`
	By     *quantity.Spread `json:"by,omitempty"`    // of delay: 50ms±10ms
	Share  *quantity.Share  `json:"share,omitempty"` // of loss: 5%
	Count  int              `json:"count,omitempty"` // of scale
	// Unreachable makes new peers of a scale that cannot be dialled.
	Unreachable bool `json:"unreachable,omitempty"`
}

// maxScale is how many peers may be asked for. Engines have lower limits of their own.
const maxScale = 10_000

// Faults are the faults that carry an order out, one after another. An error says what to ask for instead.
func (o Order) Faults(peers []Peer, rng *rand.Rand) (list []Fault, err error) {
	f := Fault{Kind: FaultKind(o.Fault)}
	switch o.Fault {
	case "scale":
		f, err = o.scale(peers)
	case "restart":
		f.Kind = Stop
		f.Peers, err = Select(o.Fault, peers, o.Peers, rng)
	case Blackout:
		f = Fault{Kind: Kill, Power: true}
		f.Peers, err = Select(o.Fault, peers, cmp.Or(o.Peers, "all"), rng)
	case string(Heal):
	case string(Partition):
		f.Groups, err = o.groups(peers, rng)
	case string(Kill), string(Stop), string(Start), string(Pause), string(Resume), string(Isolate), string(Delay), string(Loss):
		switch {
		case f.Kind == Delay && o.By == nil:
			return nil, errors.New("delay needs a duration, such as 50ms or 50ms±10ms")
		case f.Kind == Loss && o.Share == nil:
			return nil, errors.New("loss: say how much: 5%")
		case f.Kind == Delay:
			f.By, o.Peers = *o.By, cmp.Or(o.Peers, "all")
		case f.Kind == Loss:
			f.Share, o.Peers = *o.Share, cmp.Or(o.Peers, "all")
		}
		f.Peers, err = Select(o.Fault, peers, o.Peers, rng)
	default:
		return nil, fmt.Errorf("there is no fault %q: there are kill, stop, start, restart, blackout, pause, resume, partition, isolate, heal, delay, loss, churn and scale", o.Fault)
	}
	if err == nil {
		err = f.Check(peers)
	}
	if err != nil {
		return nil, err
	}
	if list = append(list, f); o.Fault == "restart" || o.Fault == Blackout {
		list = append(list, Fault{Kind: Start, Peers: f.Peers})
	}
	return list, nil
}

// scale starts ended peers, then new ones, until Count run, or stops those with the highest numbers.
func (o Order) scale(peers []Peer) (f Fault, err error) {
	if o.Count < 1 || o.Count > maxScale {
		return f, fmt.Errorf("scale: there can be 1 to %d peers, and not %d", maxScale, o.Count)
	}
	var living, dead []int
	for _, p := range own(peers) {
		if p.Alive {
			living = append(living, p.Number)
		} else {
			dead = append(dead, p.Number)
		}
	}
	more := o.Count - len(living)
	switch {
	case more == 0:
		return f, fmt.Errorf("%s are running already", quantity.Count(o.Count, "peer"))
	case more < 0:
		return Fault{Kind: Stop, Peers: living[len(living)+more:], Leave: true}, nil
	}
	again := dead[:min(more, len(dead))]
	f = New(peers, more-len(again))
	f.Peers, f.Unreachable = slices.Concat(again, f.Peers), o.Unreachable
	return f, nil
}

func (o Order) groups(peers []Peer, rng *rand.Rand) (groups [][]int, err error) {
	for _, word := range strings.Split(o.Groups, "/") {
		g, err := Select(o.Fault, peers, word, rng)
		if err != nil {
			return nil, err
		}
		groups = append(groups, g)
	}
	if len(groups) > 1 {
		return groups, nil
	}
	var rest []int
	for _, p := range own(peers) {
		if p.Alive && !slices.Contains(groups[0], p.Number) {
			rest = append(rest, p.Number)
		}
	}
	if len(rest) == 0 {
		return nil, fmt.Errorf("%q is every peer: name two groups, such as 1,2,3/4,5,6", o.Groups)
	}
	return [][]int{rest, groups[0]}, nil
}
