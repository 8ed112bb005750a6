package consumer

import (
	"context"
	"strings"
	"sync/atomic"
	"time"

	"hearsay/internal/core/read/lag"
	"hearsay/peer/api"
)

const (
	// reportEvery is the minimum interval between progress reports to the peer.
	reportEvery = 250 * time.Millisecond
	// reportFor bounds one report, so that a peer that hangs does not keep the reader from ending.
	reportFor = time.Second
)

// progress tells the peer how far the consumer has got in one subscription. reporter implements it
// for a plain subscription, and member for a consumer group.
type progress interface {
	// took counts a message that was handled or skipped.
	took()
	// committed reports that all messages counted by took are printed, and gives the position after them. After an error,
	// the caller must end the feed.
	committed(position string) error
	// fail reports why the first uncommitted message failed.
	fail(failure string)
	close()
}

// reporter reports to the peer, in the background, how much of one feed was handled. The peer cannot work that out itself,
// because socket buffers hold thousands of messages.
type reporter struct {
	taken  uint64 // messages that were handled or skipped; only the consumer's goroutine uses it
	latest atomic.Pointer[report]
	failed atomic.Pointer[report] // the last failure, until it is sent
	due    chan struct{}
	stop   context.CancelFunc
	done   chan struct{}

	// The peer counts discarded messages, so a later failure must not replace their reports.
	discards    atomic.Uint64 // how many are still to be reported
	lastDiscard atomic.Pointer[report]

	// Only the run goroutine accesses these fields.
	feed    *api.Feed      // the consumer's subscription, or its replacement if the peer has dropped it (see standin.go)
	before  uint64         // how many of the counted messages arrived before feed was opened
	surplus *atomic.Uint64 // how many messages the replacement has received; nil without one
	told    report
	failure *report // the latest failure, kept so that it can be sent again on a replacement feed
}

type report struct {
	messages uint64
	position string
	failure  string // why the next message failed
}

// startReporter starts a goroutine that reports the consumer's progress in feed to the peer. If the
// peer drops feed while the consumer is busy, the goroutine calls standIn to open a replacement.
// standIn is nil for a consumer without --name. taken counts the messages of the feed's earlier connections.
func startReporter(feed *api.Feed, taken uint64, standIn openStandIn) *reporter {
	ctx, stop := context.WithCancel(context.Background())
	r := &reporter{feed: feed, taken: taken, told: report{messages: taken}, due: make(chan struct{}, 1), stop: stop, done: make(chan struct{})}
	r.latest.Store(&report{messages: taken})
	go r.run(ctx, standIn)
	return r
}

func (r *reporter) took() { r.taken++ }

func (r *reporter) committed(position string) error {
	before := r.latest.Load()
	if before.messages != r.taken || before.position != position {
		r.latest.Store(&report{messages: r.taken, position: position})
	}
	// Report only if messages were handled. A position that has moved without messages can wait for
	// the next report.
	if before.messages != r.taken {
		r.wake()
	}
	return nil
}

func (r *reporter) fail(failure string) {
	failed := *r.latest.Load()
	failed.failure = failure
	if strings.HasPrefix(failure, lag.GivenUp) {
		r.failed.Store(nil)
		r.lastDiscard.Store(&failed)
		r.discards.Add(1)
	} else {
		r.failed.Store(&failed)
	}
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
	if standIn != nil && r.latest.Load().messages != r.told.messages {
		r.tellLast(standIn)
	}
}

func (r *reporter) tellNews() {
	latest := r.latest.Load()
	for range r.discards.Swap(0) {
		if r.tell(r.lastDiscard.Load()) != nil {
			break // The peer is gone.
		}
	}
	if failed := r.failed.Swap(nil); failed != nil {
		r.failure = failed
		_ = r.tell(failed) // If the peer is gone, the consumer's read of the feed notices that.
	}
	if *latest != r.told && latest.messages >= r.told.messages && r.tell(latest) != nil {
		r.wake() // retry later; if the peer is gone, the consumer's read of the feed notices that
	}
}

func (r *reporter) tell(news *report) (err error) {
	ctx, cancel := context.WithTimeout(context.Background(), reportFor)
	defer cancel()
	messages := r.countInFeed(news.messages)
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
