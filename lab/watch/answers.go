package watch

import (
	"maps"

	"hearsay/lab/fleet"
	"hearsay/lab/internal/maelstrom"
)

// The workloads of nodes other than broadcast have no messages to follow. A page shows what the nodes answer.

// maxAnswers is how many answers are remembered. The oldest go.
const maxAnswers = 4096

// answer is an echo, an ID or a read of the counter. One without a peer is the sum of the acknowledged adds.
type answer struct {
	Number int     `json:"n"`
	At     float64 `json:"at"`
	Peer   int     `json:"peer"`
	Text   string  `json:"text"`
}

// workloadView is how a workload stands now.
type workloadView struct {
	Services map[int]string `json:"services"` // the names of those that are in use, by their numbers
	Latest   map[int]string `json:"latest"`   // the Text of the newest answer, by its Peer
}

type answers struct {
	ring[answer]
	view   workloadView
	untold bool // view differs from what a page was last told
}

func newAnswers() answers {
	return answers{ring: ring[answer]{limit: maxAnswers}, view: workloadView{Services: map[int]string{}, Latest: map[int]string{}}}
}

func (a *answers) take(e *fleet.Event) {
	a.untold = true
	next := answer{At: millis(e.At), Peer: e.Peer, Text: e.Reason}
	switch e.Kind {
	case maelstrom.Service:
		a.view.Services[e.Peer] = e.Reason
		return
	case maelstrom.Added:
		next.Peer = 0
		next.Text = itoa(int(e.Count))
	}
	a.view.Latest[next.Peer] = next.Text
	number := a.add(next)
	a.at(number).Number = number
	a.touch(number)
}

// current is a copy of the view, or nil while that is empty.
func (a *answers) current() *workloadView {
	if len(a.view.Services)+len(a.view.Latest) == 0 {
		return nil
	}
	return &workloadView{Services: maps.Clone(a.view.Services), Latest: maps.Clone(a.view.Latest)}
}

// tell adds to a batch what has changed.
func (a *answers) tell(b *Batch) {
	if a.untold {
		b.Answers = a.changed()
		b.Workload = a.current()
	}
	a.untold = false
}
