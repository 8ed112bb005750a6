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
	taken  uint64 // messages that were handled or skipped; of the consumer alone
	latest atomic.Pointer[report]
	failed atomic.Pointer[report] // the last failure, until it is told
	due    chan struct{}
	stop   context.CancelFunc
	done   chan struct{}

	// Of run alone.
	feed    *api.Feed // the consumer's, or its stand-in
	before  uint64    // messages that were taken before that began
	told    report
	failure *report // the last one that was to be told
}

type report struct {
	messages uint64
	position string
	failure  string // of the next message
}

// startReporter takes what opens a stand-in for the feed, or nil for a reader without a name.
func startReporter(feed *api.Feed, standIn openStandIn) *reporter {
	ctx, stop := context.WithCancel(context.Background())
	r := &reporter{feed: feed, due: make(chan struct{}, 1), stop: stop, done: make(chan struct{})}
	r.latest.Store(new(report))
	go r.run(ctx, standIn)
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

func (r *reporter) run(ctx context.Context, standIn openStandIn) {
	defer close(r.done)
	var probe <-chan time.Time
	if standIn != nil {
		ticker := time.NewTicker(probeEvery)
		defer ticker.Stop()
		probe = ticker.C
	}
	for stopped := false; !stopped; {
		select {
		case <-r.due:
		case <-ctx.Done():
		case <-probe:
			if !r.replaceIfGone(ctx, standIn) {
				continue
			}
		}
		stopped = sleep(ctx, reportEvery) != nil
		r.tellNews()
	}
}

func (r *reporter) tellNews() {
	latest := r.latest.Load()
	if failed := r.failed.Swap(nil); failed != nil {
		r.failure = failed
		_ = r.tell(failed) // an older peer takes none
	}
	if *latest != r.told && latest.messages >= r.told.messages && r.tell(latest) != nil {
		r.wake() // the feed says if the peer is gone
	}
}

func (r *reporter) tell(news *report) (err error) {
	ctx, cancel := context.WithTimeout(context.Background(), reportFor)
	defer cancel()
	messages := max(news.messages, r.before) - r.before
	if news.failure != "" {
		err = r.feed.NoteError(ctx, messages, news.position, news.failure)
	} else {
		err = r.feed.Handled(ctx, messages, news.position)
	}
	if err == nil {
		r.told = report{messages: news.messages, position: news.position}
	}
	return err
}

// close sends the last report.
func (r *reporter) close() {
	r.stop()
	<-r.done
}
