package scenario

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"hearsay/lab/fleet"
)

// groupName is that of a scenario's consumer group.
const groupName = "lab"

// WorkAccount is what a scenario's consumer group has done. Each event that was sent after it began is a job.
type WorkAccount struct {
	Jobs     int    `json:"jobs"`
	Handled  int    `json:"handled"`         // of these, at least once
	Repeated int    `json:"repeated"`        // how often one was handled again
	Missed   uint64 `json:"missed"`          // as the workers were told
	Gaps     uint64 `json:"gaps"`            // likewise
	Skipped  int    `json:"skipped"`         // jobs that no worker has handled, and none was told of
	First    string `json:"first,omitempty"` // a sentence about one of those
}

// crew is a scenario's workers. A nil crew does nothing.
type crew struct {
	fleet   fleet.Fleet
	unwatch func()
	// contract is as if all workers were one reader. Its got counts how often each message was handled.
	contract *contract

	mu      sync.Mutex // of the workers; held while the fleet is asked, so that requests come in order
	workers []*worker
}

// worker is a program at one peer. It handles each job at once, and joins again when its member has ended, or its peer.
type worker struct {
	peer   int
	run    int // of that peer, at which its member is; 0 if it has none
	cursor fleet.Cursor
	missed uint64 // by its present member
	gaps   uint64 // likewise
	err    error  // why it could not work the last time
}

// newCrew returns nil if no step of the scenario starts workers.
func newCrew(sc *Scenario, f fleet.Fleet) *crew {
	if sc.workLine() == 0 {
		return nil
	}
	record := newRecord(sc.Data)
	return &crew{fleet: f, unwatch: f.Watch(record.observe), contract: record.newContract()}
}

func (c *crew) close() {
	if c != nil {
		c.unwatch()
	}
}

// hire returns the worker at a peer, which may be new.
func (c *crew) hire(peer int, share bool) *worker {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i := slices.IndexFunc(c.workers, func(w *worker) bool { return w.peer == peer }); i >= 0 {
		return c.workers[i]
	}
	w := &worker{peer: peer, cursor: fleet.Cursor{Group: groupName, Share: share}}
	c.workers = append(c.workers, w)
	return w
}

// admit gives one worker a turn, and returns why it is no member yet.
func (c *crew) admit(ctx context.Context, w *worker) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.work(ctx, w)
	return w.err
}

// poll has each worker handle what has come.
func (c *crew) poll(ctx context.Context) {
	if c == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, w := range c.workers {
		c.work(ctx, w)
	}
}

// maxRounds is how often a worker asks in one turn. The next request confirms what the last one has brought.
const maxRounds = 8

func (c *crew) work(ctx context.Context, w *worker) {
	for range maxRounds {
		var jobs *fleet.Batch
		if jobs, w.err = c.fetch(ctx, w); w.err != nil {
			return
		}
		c.contract.handle(c.fleet.Now(), w.peer, jobs.Messages, jobs.Missed-w.missed, jobs.Gaps-w.gaps)
		w.cursor.Handled += len(jobs.Messages)
		w.missed = jobs.Missed
		w.gaps = jobs.Gaps
		if len(jobs.Messages) == 0 {
			return
		}
	}
}

// fetch asks the peer for the worker's jobs, and has it join there first if need be.
func (c *crew) fetch(ctx context.Context, w *worker) (*fleet.Batch, error) {
	peers := c.fleet.Peers()
	if w.peer > len(peers) {
		return nil, fmt.Errorf("there is no peer %d", w.peer)
	}
	p := peers[w.peer-1]
	if err := p.Answers(); err != nil {
		return nil, err
	}
	if w.run != p.Run {
		w.run = p.Run
		w.cursor.Subscription++
		w.cursor.Handled = 0
		w.missed = 0
		w.gaps = 0
	}
	jobs, err := c.fleet.(fleet.Readable).Read(ctx, w.peer, w.cursor)
	switch {
	case err != nil:
		return nil, err
	case jobs.Position != "":
		return nil, fleet.Cannot("the peers are older than this lab, and know no consumer groups: build their image again (docker compose build)")
	case jobs.Ended != "":
		w.run = 0
		return nil, errors.New(jobs.Ended)
	case !jobs.Admitted:
		return nil, errors.New("its group has not admitted it yet")
	}
	return jobs, nil
}

// late says which job has yet to be handled or reported, or nothing. A group in which no worker can work now is not waited for.
func (c *crew) late() string {
	if c == nil {
		return ""
	}
	c.mu.Lock()
	runs := func(w *worker) bool {
		return w.peer <= len(c.fleet.Peers()) && c.fleet.Peers()[w.peer-1].Answers() == nil
	}
	able := slices.ContainsFunc(c.workers, runs)
	c.mu.Unlock()
	if !able {
		return ""
	}
	return c.account().First
}

func (c *crew) account() *WorkAccount {
	if c == nil {
		return nil
	}
	return c.contract.workAccount()
}

// handle takes what a worker has got, and how much more it was told is missing. The first call is the group's beginning.
func (c *contract) handle(now time.Time, peer int, messages []fleet.Message, missed, gaps uint64) {
	c.read(now, peer, 0, nil, missed, gaps)
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range messages {
		if !c.endsValue(&messages[i]) {
			m := c.track(&messages[i])
			c.got[m]++
			c.last[m.origin] = max(c.last[m.origin], m.seq)
		}
	}
}

// workAccount judges the jobs as account does a reader's messages. Values and messages that may expire are no jobs.
func (c *contract) workAccount() *WorkAccount {
	c.mu.Lock()
	defer c.mu.Unlock()
	a := &WorkAccount{Missed: c.missed, Gaps: c.gaps}
	var untold []*tracked
	for _, m := range c.sent {
		if m.kept || m.optional || !c.expects(m) {
			continue
		}
		a.Jobs++
		if times := c.got[m]; times > 0 {
			a.Handled++
			a.Repeated += times - 1
		} else if m.sentAt.After(c.gapAt) && c.noticeable(m) {
			untold = append(untold, m)
		}
	}
	if uint64(len(untold)) > c.missed {
		a.Skipped = len(untold) - int(c.missed)
		a.First = fmt.Sprintf("no worker has handled %v, and none was told", untold[0])
	}
	return a
}
