package telemetry

import (
	"errors"
	"sync"
	"sync/atomic"
)

// Size limits for the encoded spans that wait to be sent to the collector. When a queue is full, its oldest spans are dropped
// and counted. A span takes 300 to 500 bytes.
const (
	// messageBacklog limits the spans of messages. It covers a 30-second network outage at 1,000 messages a second.
	messageBacklog = 16 << 20
	// meshBacklog limits the spans of discovery and link repair. They have their own queue, so that message spans cannot evict
	// them.
	meshBacklog = 2 << 20
	// requestBytes is the target size limit of one export request. A collector refuses requests over 4 MiB.
	requestBytes = 512 << 10
)

var errBacklogFull = errors.New("too many spans wait for the collector; see that it runs and can be reached, or lower " + traceLimitName)

// encodedSpans is a sequence of n spans in protobuf encoding, as the repeated field ScopeSpans.spans.
type encodedSpans struct {
	data []byte
	n    int
}

// backlog is a bounded queue of spans that wait to be sent to the collector. It is safe for concurrent use.
type backlog struct {
	limit  int           // in bytes
	ready  chan struct{} // signalled when spans are added
	report *reporter
	bytes  atomic.Int64 // written with mu held; the event loop reads it without the lock

	mu      sync.Mutex
	waiting []encodedSpans // the oldest first
}

// put adds spans, and drops the oldest spans if the queue is full. It retains s.data, so the caller must not reuse it.
func (b *backlog) put(s encodedSpans) {
	dropped := 0
	b.mu.Lock()
	b.waiting = append(b.waiting, s)
	b.bytes.Add(int64(len(s.data)))
	for b.bytes.Load() > int64(b.limit) {
		dropped += b.pop().n
	}
	b.mu.Unlock()
	if dropped > 0 {
		b.report.failed("traces", dropped, errBacklogFull)
	}
	signal(b.ready)
}

// pop removes the oldest spans. The caller holds mu.
func (b *backlog) pop() encodedSpans {
	s := b.waiting[0]
	b.waiting[0] = encodedSpans{}
	b.waiting = b.waiting[1:]
	b.bytes.Add(-int64(len(s.data)))
	return s
}

// fill moves the oldest spans into request, until the next batch would exceed `most` spans or mostBytes. An empty request
// accepts the first batch regardless of its size.
func (b *backlog) fill(request *encodedSpans, most, mostBytes int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for len(b.waiting) > 0 {
		next := b.waiting[0]
		fits := request.n+next.n <= most && len(request.data)+len(next.data) <= mostBytes
		if request.n > 0 && !fits {
			return
		}
		b.pop()
		request.data = append(request.data, next.data...)
		request.n += next.n
	}
}

func (b *backlog) empty() bool { return b.bytes.Load() == 0 }

// halfFull reports whether the queue is more than half full. New traces are then limited, to leave room for traces in progress.
func (b *backlog) halfFull() bool { return b.bytes.Load() > int64(b.limit/2) }
