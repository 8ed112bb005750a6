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

// answerEvery is the minimum interval between events for one node's echoes or IDs. Responses to a user's request are always
// emitted.
const answerEvery = 100 * time.Millisecond

// UnmarshalText accepts the workloads that the lab has.
func (w *Workload) UnmarshalText(text []byte) error {
	if Workload(text).spec().name == "" {
		return fmt.Errorf("the lab has no workload %.40q: write it as one of %s", text, workloadNames())
	}
	*w = Workload(text)
	return nil
}

// Reads reports whether the workload ends with final reads of the nodes' state.
func (w Workload) Reads() bool { return w.spec().finalReads }

// field returns the name of the additional field that the response to a request must have, or "".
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

// SetLive records that a user chose the workload interactively, without a scenario.
func (c *Cluster) SetLive() { c.live = true }

// chooseWorkload returns advice for a node that was written for another workload.
func (c *Cluster) chooseWorkload() string {
	if c.live {
		return "name its workload with --workload: the lab has " + workloadNames()
	}
	return "run a challenge for its workload: the lab has " + workloadNames()
}

// ifUnhandled returns advice for a node that may have no handler for a request type.
func (c *Cluster) ifUnhandled(request string) string {
	return "if the node has no handler for " + request + ", add one, or " + c.chooseWorkload()
}

// invoke sends the workload's main request, which is never a read. The text is a broadcast's label, the text to echo, or an
// add's delta. A workload with a history ignores the text, and starts its next operation.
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

// judge checks a well-formed response. It returns a description for a waiting user, or an error if the response is wrong.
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

// wrong counts a response that is well-formed but incorrect.
func (c *Cluster) wrong(n *node, at time.Time, text string) error {
	c.report.Wrong++
	// The problem is only a warning here. The scenario's expectation "wrong" decides whether the run fails.
	p := problem{kind: KindWrong, note: true, at: at, text: text}
	c.complain(n, p)
	return p.of(n)
}

// wrongAt is like wrong, and also keeps an example with the same text.
func (c *Cluster) wrongAt(n *node, anomaly, text string, culprit fleet.NodeOperation, others ...fleet.NodeOperation) error {
	err := c.wrong(n, culprit.Ended, text)
	e := exampleOf(err.Error(), culprit, others...)
	e.Anomaly = anomaly
	c.keepExample(e)
	return err
}

// show emits a node's response as an event for the web page. It emits at most one per node every answerEvery, but
// always emits the response to a user's own request.
func (c *Cluster) show(n *node, r *request, answer string) {
	if r.done != nil || c.Now().Sub(n.shownAt) >= answerEvery {
		n.shownAt = c.Now()
		c.emit(n, fleet.Event{Kind: Answered, Reason: answer})
	}
}

// Conclude runs the checks that need the whole run. Call it once, after the reads from ReadAll.
func (c *Cluster) Conclude() {
	c.clock.concluded = true
	for _, t := range c.tallies {
		if t.normalError && c.progress.missed() {
			// The store stopped working before a request of this type could succeed. The liveness check already reports
			// that root cause.
			continue
		}
		// Maelstrom tolerates failed requests, unless all requests of one type fail.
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

// tally summarizes the outcomes of the requests of one type.
type tally struct {
	request   string
	succeeded bool    // at least one request has succeeded
	node      *node   // the node at which the first request failed, or nil
	failure   problem // the cause of the first failure
	unhandled bool    // the node wrote nothing after the first failed request
	// normalError is set if a request got an error that is a valid answer, such as a cas whose precondition does not hold.
	normalError bool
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
