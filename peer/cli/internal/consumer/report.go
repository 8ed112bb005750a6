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

// progress tells the peer how far the consumer is in one feed.
type progress interface {
	// took counts a message that was handled or skipped.
	took()
	// committed says that all that was taken is printed, and lies before a position. After an error the feed must end.
	committed(position string) error
	// fail says why the message behind all that was committed has failed.
	fail(failure string)
	close()
}

// reporter tells the peer how much of one feed was handled, beside the consumer's work. The peer cannot see that: sockets hold
// thousands of messages.
type reporter struct {
	feed   *api.Feed
	taken  uint64 // messages that were handled or skipped; of the consumer alone
	latest atomic.Pointer[report]
	failed atomic.Pointer[report] // the last failure, until it is told
	due    chan struct{}
	stop   chan struct{}
	done   chan struct{}
}

type report struct {
	messages uint64
	position string
	failure  string // of the next message
}

func startReporter(feed *api.Feed) *reporter {
	r := &reporter{feed: feed, due: make(chan struct{}, 1), stop: make(chan struct{}), done: make(chan struct{})}
	r.latest.Store(new(report))
	go r.run()
	return r
}

func (r *reporter) took() { r.taken++ }

func (r *reporter) committed(position string) error {
	before := r.latest.Load()
	if before.messages != r.taken || before.position != position {
		r.latest.Store(&report{messages: r.taken, position: position})
	}
	if before.messages != r.taken { // a position alone waits for the last report
		r.wake()
	}
	return nil
}

func (r *reporter) fail(failure string) {
	failed := *r.latest.Load()
	failed.failure = failure
	r.failed.Store(&failed)
	r.wake()
}

func (r *reporter) wake() {
	select {
	case r.due <- struct{}{}:
	default:
	}
}

func (r *reporter) run() {
	defer close(r.done)
	var told report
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
		latest := r.latest.Load()
		if failed := r.failed.Swap(nil); failed != nil && r.tell(failed) == nil { // an older peer takes none
			told = report{messages: failed.messages, position: failed.position}
		}
		switch {
		case *latest == told || latest.messages < told.messages:
		case r.tell(latest) == nil:
			told = *latest
		default: // the feed says if the peer is gone
			r.wake()
		}
	}
}

func (r *reporter) tell(latest *report) error {
	ctx, cancel := context.WithTimeout(context.Background(), reportFor)
	defer cancel()
	if latest.failure != "" {
		return r.feed.NoteError(ctx, latest.messages, latest.position, latest.failure)
	}
	return r.feed.Handled(ctx, latest.messages, latest.position)
}

// close sends the last report.
func (r *reporter) close() {
	close(r.stop)
	<-r.done
}
