package scenario

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/fleet"
)

const (
	// maxQueue is how many messages wait for a slow peer. Further ones are not said, and counted.
	maxQueue = 256
	// publishFor is how long a peer may take to accept a message. One that was paused or killed does not answer.
	publishFor = 5 * time.Second
	// behind is how late a speaker may be before it drops what it has not said.
	behind = time.Second
	// maxMessages and maxDeliveries bound a run: nothing more is sent then.
	maxMessages   = 200_000
	maxDeliveries = 4_000_000
)

// speaker is a send that goes on.
type speaker struct {
	step *sendStep
	from []int // nil: all that live
	due  time.Time
	left int  // negative: no end
	last int  // the peer that spoke last
	any  bool // something was due already
	done bool
	quit chan struct{} // closed when it is done

	stopped bool // it was ended before it had said all
}

// turn is a message that waits for its peer.
type turn struct {
	post fleet.Post
	of   *speaker
	due  time.Time
}

// Refused is a message that a peer did not accept, or for which that is not known.
type Refused struct {
	Peer int
	At   time.Duration
	Err  string
}

func (r *run) speak(step *sendStep, from []int) {
	s := &speaker{step: step, from: from, due: r.fleet.Now(), left: -1, quit: make(chan struct{})}
	if step.count > 0 {
		s.left = step.count
	}
	if r.nodes != nil {
		r.say("%s", step.describe("a new value"))
	} else {
		r.say("%s", step)
	}
	r.mu.Lock()
	r.speakers = append(r.speakers, s)
	r.mu.Unlock()
	if !r.virtual {
		r.talking.Go(func() { r.speakOn(s) })
	}
}

// speakOn is a speaker's goroutine, where time is real.
func (r *run) speakOn(s *speaker) {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-s.quit:
			return
		case <-timer.C:
		}
		r.sayDue(s)
		r.mu.Lock()
		next := s.due
		r.mu.Unlock()
		timer.Reset(max(0, next.Sub(r.fleet.Now())))
	}
}

// speechDue is when the next message is due; the zero time is never.
func (r *run) speechDue() (at time.Time) {
	for _, s := range r.speakers {
		if !s.done && (at.IsZero() || s.due.Before(at)) {
			at = s.due
		}
	}
	return at
}

// sayDue says what is due, and finds out when the next message is.
func (r *run) sayDue(s *speaker) {
	for {
		all, now := r.fleet.Peers(), r.fleet.Now()
		r.mu.Lock()
		if s.done || s.due.After(now) {
			r.mu.Unlock()
			return
		}
		s.due = s.due.Add(s.step.rate.Gap())
		if now.Sub(s.due) > behind {
			s.due = now
		}
		s.any = true
		if s.left > 0 {
			s.left--
		}
		r.said++
		full := r.said >= maxMessages || r.said*len(all) >= maxDeliveries
		if s.left == 0 || full {
			s.finish()
		}
		tell := full && !r.full
		r.full = r.full || full
		by := r.nextSpeaker(s, all)
		post := s.step.post(s.step.words(r.said, by))
		if r.nodes != nil {
			post.Text = []byte(s.step.text) // only a label: the fleet chooses the value
		}
		switch {
		case by == 0:
			r.skipped++
		case !r.virtual:
			r.hand(by, turn{post, s, now}) // before others can see that the last one is due no longer
		}
		r.mu.Unlock()
		if tell {
			r.say("%s and %s are the most that a run can track: nothing more is sent", quantity.Count(maxMessages, "message"), quantity.Count(maxDeliveries, "delivery"))
		}
		if by > 0 && r.virtual {
			r.publish(context.Background(), by, post)
		}
	}
}

// words are a message: the text of the file, or a number, a name, and what makes it as long as was asked for.
func (s *sendStep) words(number, by int) string {
	if s.text != "" || s.deletes {
		return s.text
	}
	head := fmt.Sprintf("#%d peer-%d: ", number, by)
	return head + strings.Repeat(".", max(0, int(s.size)-len(head)))
}

// nextSpeaker is the peer after the last one, of those that can speak; 0 if there is none. Peers that cannot be dialled only
// speak if they are named: what they say may reach no other peer.
func (r *run) nextSpeaker(s *speaker, all []fleet.Peer) int {
	for i := range all {
		p := all[(s.last+i)%len(all)]
		if p.Alive && !p.Paused && (s.from == nil && !slices.Contains(r.unreachable, p.Number) || slices.Contains(s.from, p.Number)) {
			s.last = p.Number
			return p.Number
		}
	}
	return 0
}

func (r *run) publish(ctx context.Context, by int, post fleet.Post) {
	at := r.since()
	published, err := fleet.Send(ctx, r.fleet, by, post)
	if err == nil {
		r.readers.accepted(published.ID)
	} else {
		r.mu.Lock()
		r.refused = append(r.refused, Refused{by, at, err.Error()})
		first := len(r.refused) == 1
		r.mu.Unlock()
		if first && !r.nodesBroken() {
			r.say("%s refused a message: %v (messages.csv has all that were refused)", r.peerName(by), err)
		}
	}
}

// hand gives a message to its peer's worker: one message after the other, so that their order is known, and beside the other
// peers, so that one that hangs does not silence the rest. The caller holds mu.
func (r *run) hand(by int, next turn) {
	queue := r.workers[by]
	if queue == nil {
		queue = make(chan turn, maxQueue)
		r.workers[by] = queue
		r.working.Go(func() {
			for next := range queue {
				dropped := r.life.Err() != nil || r.stale(next)
				if !dropped {
					ctx, cancel := context.WithTimeout(r.life, publishFor)
					r.publish(ctx, by, next.post)
					cancel()
				}
				r.mu.Lock()
				r.queued--
				if dropped {
					r.skipped++
				}
				r.mu.Unlock()
			}
		})
	}
	select {
	case queue <- next:
		r.queued++
	default:
		r.skipped++
	}
}

// stale reports whether a message is of a send that was stopped, and far behind its time. A slow peer's backlog would outlast
// the wait at the end of the run, and what it published last would count as lost.
// A node that answers nothing would take publishFor for each message, so there it is enough to have waited for longer than one.
func (r *run) stale(t turn) bool {
	now := r.fleet.Now()
	if r.nodes != nil && now.Sub(t.due) > publishFor+2*behind {
		return true
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return t.of.stopped && now.Sub(t.due) > behind
}

// unsaid says what sends have still to say that are to say so many messages, or nothing, and how long that takes.
func (r *run) unsaid() (why string, takes time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	left, of := 0, 0
	for _, s := range r.speakers {
		if !s.done && s.left > 0 {
			left, of, takes = left+s.left, of+s.step.count, max(takes, s.step.takes(s.left))
		}
	}
	if left > 0 {
		why = fmt.Sprintf("%d of %d messages are still to be published", left, of)
	}
	return why, takes
}

// mute says that a send has said nothing yet, or nothing.
func (r *run) mute() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if slices.ContainsFunc(r.speakers, func(s *speaker) bool { return !s.done && !s.any }) {
		return "nothing was published yet"
	}
	return ""
}

// finish ends a speaker. It may be called again.
func (s *speaker) finish() {
	if !s.done {
		s.done = true
		close(s.quit)
	}
}

func (r *run) hush(ctx context.Context) error {
	r.mu.Lock()
	talking := false
	for _, s := range r.speakers {
		talking = talking || !s.done
		s.stopped = s.stopped || !s.done
		s.finish()
	}
	summary := quantity.Count(r.said-r.skipped, "message")
	if r.skipped > 0 {
		summary += fmt.Sprintf("; %d more were due and not sent, since their peers were down or busy", r.skipped)
	}
	r.mu.Unlock()
	if talking {
		r.watch.Poll(ctx)
		r.say("stop sending: %s", summary)
	}
	if ctx.Err() != nil {
		return errors.New("interrupted")
	}
	return nil
}

// silence ends all sends, gives up what no peer has accepted yet, and waits until nothing is being said.
func (r *run) silence() {
	r.hush(context.Background())
	r.talking.Wait()
	r.endLife()
	r.mu.Lock()
	for n, queue := range r.workers {
		close(queue)
		delete(r.workers, n)
	}
	r.mu.Unlock()
	r.working.Wait()
}
