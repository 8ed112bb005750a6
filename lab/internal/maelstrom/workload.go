package maelstrom

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/lab/fleet"
)

// Workload says what the clients ask of the nodes.
type Workload string

// The workloads, by Maelstrom's names.
const (
	Echo      Workload = "echo"
	UniqueIDs Workload = "unique-ids"
	Broadcast Workload = "broadcast"
	GCounter  Workload = "g-counter"
)

// answerEvery is how often an echo or an ID of one node becomes an event, unless a person has asked for it.
const answerEvery = 100 * time.Millisecond

// UnmarshalText accepts the workloads that the lab has.
func (w *Workload) UnmarshalText(text []byte) error {
	if Workload(text).spec().name == "" {
		return fmt.Errorf("the lab has no workload %.40q: write it as one of %s", text, workloadNames())
	}
	*w = Workload(text)
	return nil
}

// Reads reports whether the nodes keep something, which a final read shows.
func (w Workload) Reads() bool { return w.spec().finalReads }

// field is the one field that the answer to a request has beside the usual ones, or empty.
func (w Workload) field(request string) string {
	switch {
	case request == typeEcho:
		return "echo"
	case request == typeGenerate:
		return "id"
	case request == typeRead && w == Broadcast:
		return "messages"
	case request == typeRead:
		return "value"
	}
	return ""
}

// SetLive says that a person has chosen the workload, and not a scenario.
func (c *Cluster) SetLive() { c.live = true }

// chooseWorkload is the remedy for a node of another workload.
func (c *Cluster) chooseWorkload() string {
	if c.live {
		return "name its workload with --workload: the lab has " + workloadNames()
	}
	return "run a challenge for its workload: the lab has " + workloadNames()
}

// ifUnhandled is the remedy for a type of request that a node may not know.
func (c *Cluster) ifUnhandled(request string) string {
	return "if the node has no handler for " + request + ", add one, or " + c.chooseWorkload()
}

// invoke sends the workload's request that is no read. Text is a broadcast's label, an echo, or an add's delta.
// A workload with a history ignores the text, and makes its next operation.
func (c *Cluster) invoke(s *session, text string) (*request, error) {
	n := c.nodeOf(s)
	if c.driver != nil {
		if c.report.Operations >= MaxOperations {
			return nil, fmt.Errorf("the lab remembers at most %d operations: start it again", MaxOperations)
		}
		c.driver.operate(s)
		return n.pending[len(n.pending)-1], nil
	}
	switch c.workload {
	case Echo:
		return c.ask(s, labBody{Type: typeEcho, Echo: &text}), nil
	case UniqueIDs:
		if len(c.ids) >= MaxOperations {
			return nil, fmt.Errorf("the lab remembers at most %d IDs: start it again", MaxOperations)
		}
		return c.ask(s, labBody{Type: typeGenerate}), nil
	case GCounter:
		delta, err := deltaOf(strings.TrimSpace(text))
		if err != nil {
			return nil, err
		}
		return c.ask(s, labBody{Type: typeAdd, Delta: &delta}), nil
	}
	if len(c.values) == maxValues {
		c.complain(n, tooManyValues())
		return nil, tooManyValues().of(n)
	}
	v := c.newValue(n, text)
	r := c.ask(s, labBody{Type: typeBroadcast, Message: new(v.number())})
	r.value = v
	c.noteBroadcast(r, fleet.OutcomeUnknown)
	return r, nil
}

// judge takes a valid answer. It returns what the node has done, as a sentence for a person who waits, or why that is wrong.
func (c *Cluster) judge(n *node, r *request, l *Line) (string, error) {
	switch {
	case r.Type == typeEcho:
		return c.judgeEcho(n, r, l)
	case r.Type == typeGenerate:
		return c.judgeID(n, r, l)
	case r.Type == typeAdd:
		c.counter.lastAdd = c.requestRow(r, fleet.OutcomeOK, "")
		return c.added(n, *r.Delta), nil
	case r.Type == typeBroadcast:
		n.holding(r.value.index).expectedAfter = c.lastID
		n.idle = 0
		c.noteBroadcast(r, fleet.OutcomeOK)
		r.value.sightings.know(c.Now())
	case c.workload == GCounter:
		c.counted(n, r, l)
	default:
		c.compare(n, r, l)
	}
	return "", nil
}

// wrong counts an answer that is well-formed and false.
func (c *Cluster) wrong(n *node, at time.Time, text string) error {
	c.report.Wrong++
	p := problem{kind: KindWrong, note: true, at: at, text: text} // a note, since a scenario has an expectation for it
	c.complain(n, p)
	return p.of(n)
}

// wrongAt is wrong for an answer whose example has the same text.
func (c *Cluster) wrongAt(n *node, anomaly, text string, culprit fleet.NodeOperation, others ...fleet.NodeOperation) error {
	err := c.wrong(n, culprit.Ended, text)
	e := exampleOf(err.Error(), culprit, others...)
	e.Anomaly = anomaly
	c.keepExample(e)
	return err
}

// show lets watchers know of an echo or an ID.
func (c *Cluster) show(n *node, r *request, answer string) {
	if r.done != nil || c.Now().Sub(n.shownAt) >= answerEvery {
		n.shownAt = c.Now()
		c.emit(n, fleet.Event{Kind: Answered, Reason: answer})
	}
}

// Conclude judges what shows only at the end of a run. Call it once, after the reads of ReadAll.
func (c *Cluster) Conclude() {
	c.clock.concluded = true
	for _, t := range c.tallies {
		// Maelstrom forgives any failed request, but not that all of one type fail.
		if !t.succeeded && t.node != nil {
			p := noSuccess(t.request, t.failure)
			if t.unhandled {
				p.text += "; " + c.ifUnhandled(t.request)
			}
			c.complain(t.node, p)
		}
	}
	if c.workload == GCounter {
		c.judgeCounter()
	}
	if c.driver != nil {
		c.driver.judge()
	}
}

// tally is how the requests of one type have come out.
type tally struct {
	request   string
	succeeded bool    // one has
	node      *node   // at which the first has failed, or nil
	failure   problem // and why
	unhandled bool    // the node wrote nothing at all for it
}

// noteFailure keeps the first failure, and reports whether this is it.
func (t *tally) noteFailure(n *node, p problem) bool {
	if t.node != nil {
		return false
	}
	t.node = n
	t.failure = p
	return true
}

func (c *Cluster) tally(request string) *tally {
	i := slices.IndexFunc(c.tallies, func(t *tally) bool { return t.request == request })
	if i < 0 {
		i = len(c.tallies)
		c.tallies = append(c.tallies, &tally{request: request})
	}
	return c.tallies[i]
}
