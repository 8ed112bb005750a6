package consumer

import (
	"context"
	"sync/atomic"
	"time"

	"hearsay/peer/api"
)

const (
	// reportEvery is how often the peer is told what was handled, at most.
	reportEvery = 250 * time.Millisecond
	// reportFor bounds one report, so that a peer that hangs does not keep the reader from ending.
	reportFor = time.Second
)

// reporter tells the peer how much of one feed was handled, beside the consumer's work. The peer cannot see that: sockets hold
// thousands of messages.
type reporter struct {
	feed   *api.Feed
	taken  uint64 // messages that were handled or skipped; of the consumer alone
	latest atomic.Pointer[report]
	due    chan struct{}
	stop   chan struct{}
	done   chan struct{}
}

type report struct {
	messages uint64
	position string
}

func startReporter(feed *api.Feed) *reporter {
	r := &reporter{feed: feed, due: make(chan struct{}, 1), stop: make(chan struct{}), done: make(chan struct{})}
	r.latest.Store(new(report))
	go r.run()
	return r
}

// committed says that all that was taken is printed, and lies before a position.
func (r *reporter) committed(position string) {
	if r.latest.Load().messages != r.taken {
		r.latest.Store(&report{r.taken, position})
		r.wake()
	}
}

func (r *reporter) wake() {
	select {
	case r.due <- struct{}{}:
	default:
	}
}

func (r *reporter) run() {
	defer close(r.done)
	var told uint64
	for stopped := false; !stopped; {
		select {
		case <-r.due:
		case <-r.stop:
		}
		select {
		case <-time.After(reportEvery):
		case <-r.stop:
			stopped = true
		}
		switch latest := r.latest.Load(); {
		case latest.messages == told:
		case r.tell(latest) == nil:
			told = latest.messages
		default: // the feed says if the peer is gone
			r.wake()
		}
	}
}

func (r *reporter) tell(latest *report) error {
	ctx, cancel := context.WithTimeout(context.Background(), reportFor)
	defer cancel()
	return r.feed.Handled(ctx, latest.messages, latest.position)
}

// close sends the last report.
func (r *reporter) close() {
	close(r.stop)
	<-r.done
}
